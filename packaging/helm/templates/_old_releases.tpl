{{/*
Shell commands for a hook. They refuse if its image, or a running member, is older than 0.6.0. packaging/installer/preinst
explains the rule. A tag says nothing certain about an image, so they ask the programs. Both hooks run them: the values can
disable either, they can have different images, and the network policy admits only the guard's hook to the members.
*/}}
{{- define "op-conductor.refuseOldReleases" }}
{{- $name := include "op-conductor.name" . -}}
old=$({
    conductorctl --version | sed 's/.* /the new image has /'
    for index in 0 1 2 3 4; do
        timeout 5 wget -q -Y off -O - "http://{{ $name }}-$index.{{ $name }}.{{ .Release.Namespace }}.svc:8547/healthz" 2> /dev/null |
            sed -n 's/^{"version":"\(.*\)"}$/{{ $name }}-'$index' runs \1/p' &
    done
    wait
} | awk '$NF ~ /^v?0[.][1-5][.]/ && !found++')
if [ -n "$old" ]; then
    echo "Nothing was changed: $old, which cannot share a cluster with this release."
    echo "First bring every pod to 0.6.0, with the chart and the image of that release. See upgrading.md#releases-before-060."
    exit 1
fi
{{- end }}
