name: Bug report
description: The conductor did something wrong, or failed to do something.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Do not report a vulnerability here. SECURITY.md explains how to report one in private.
  - type: textarea
    id: behaviour
    attributes:
      label: What happened, and what did you expect?
      description: Give the time of the incident, and the commands or faults that preceded it.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Output of `conductorctl report`
      description: >-
        Run `conductorctl report` on any node, if possible before you restart anything, and attach the file that it writes.
        The file has the status, events, settings and `doctor` findings of every member. It contains no tokens or keys, but it
        does contain host names, user names and halt reasons. If no conductor runs, attach the log instead.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Output of `op-conductor --version`
    validations:
      required: true
  - type: input
    id: clients
    attributes:
      label: Consensus client and execution client, with their versions
  - type: dropdown
    id: installation
    attributes:
      label: How is the conductor installed?
      options: [Debian package, Archive, Container image, Helm chart, Built from source]
