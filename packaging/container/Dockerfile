# The image of op-conductor: docker build -f packaging/container/Dockerfile -t op-conductor .
# --target sim adds the simulated op-node that compose.yaml uses.
#
# BASE is any Debian 12 or 13 image. It builds the programs and provides their libraries.
ARG BASE=debian:bookworm-slim

FROM ${BASE} AS build
# Only for packaging/release, which cross compiles and then labels the image with this architecture.
ARG ARCH=
# Only for packaging/release: any value also builds the archive and the .rpm.
ARG ALL=
# The build dependencies have their own layer, so that a changed checkout only compiles again. The native BusyBox lists
# the commands, because that of another processor cannot run here.
COPY packaging/install-deps /src/packaging/install-deps
RUN /src/packaging/install-deps --package ${ALL:+--archive} --arch=${ARCH} && apt-get -q -q update && \
    apt-get -q -y upgrade && \
    apt-get -q -y install busybox && busybox --list > /busybox-commands && \
    apt-get -q -y install busybox${ARCH:+:$ARCH}
COPY . /src
# The commit for --version. Only needed if .git is not in the context, as in a worktree of git.
ARG OC_COMMIT=
RUN /src/packaging/package ${ALL:+--all} --arch=${ARCH} /out && dpkg-query --show > /out/built-with
RUN /src/packaging/container/make-root /out/*.deb /busybox-commands /image

# As in the Go op-conductor's image, the arguments are a command, the working directory is /, and no variable changes a
# default.
FROM scratch AS runtime
COPY --from=build /image /
# The admin socket is in the runtime directory. If that is read-only, op-conductor logs a warning and conductorctl uses
# the RPC port.
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    OP_CONDUCTOR_RAFT_STORAGE_DIR=/var/lib/op-conductor \
    RUNTIME_DIRECTORY=/run/op-conductor
VOLUME /var/lib/op-conductor
# A number, so that Kubernetes can check runAsNonRoot. The Go op-conductor's image runs as root: to keep a volume that
# belongs to root, set fsGroup, or run as user 0.
USER 10547
EXPOSE 8545 50050 7300
ENTRYPOINT ["/usr/local/bin/entry-point"]
CMD ["op-conductor"]

FROM runtime AS sim
COPY --from=build /src/build/package-tree*/bin/op-node-sim /usr/local/bin/

FROM runtime AS final
