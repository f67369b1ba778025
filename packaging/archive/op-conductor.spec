# The .rpm has the files of the archive. make-archive defines tree, list and package_version.
Name: op-conductor
Version: %{package_version}
Release: 1
Summary: Keeps an OP Stack chain producing blocks when machines fail
# sbom.cdx.json and the folder licenses, in /usr/share/doc/op-conductor, tell of the libraries inside.
License: MIT
# It brings its own libraries, and offers them to nobody else.
AutoReqProv: no

%global __os_install_post %{nil}
%global _build_id_links none
# Every rpm reads this.
%global _binary_payload w9.gzdio

%description
Runs beside each of three or more sequencers, forms a Raft cluster,
and makes sure that only the leader's op-node sequences.

%install
cp -a %{tree}/. %{buildroot}

%pre -f %{tree}/usr/share/op-conductor/installer/preinst

%post
if [ "$1" -gt 1 ]; then earlier=yes; else earlier=; fi
/usr/share/op-conductor/installer/postinst configure "$earlier"

%preun
[ "$1" -gt 0 ] || /usr/share/op-conductor/installer/prerm remove

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true

%files -f %{list}
