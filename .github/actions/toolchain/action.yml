name: Toolchain
description: Puts the GCC, CMake and Python that the tests need on PATH in a Debian 12 container, which has older ones.

runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
    - shell: sh
      run: |
        .github/actions/toolchain/install /opt/toolchain
        echo /opt/toolchain/bin >> "$GITHUB_PATH"
