"""conductorctl rollout, against a made-up Kubernetes API and made-up pods in a network of their own."""
import contextlib
import http.server
import json
import os
import pathlib
import ssl
import subprocess
import threading

import pytest

import own_namespaces

PODS, PAUSED, NAME = 16, 5, "op-conductor"
ACCOUNT = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")


def pod(index):
    return {"metadata": {"name": f"{NAME}-{index}", "ownerReferences": [{"name": NAME}],
                         "labels": {"controller-revision-hash": "a"}},
            "status": {"podIP": f"127.0.1.{index + 1}",
                       "conditions": [{"type": "Ready", "status": str(index != PAUSED)}],
                       "containerStatuses": [{"name": NAME, "state": {"running": {}}}]}}


def answer_as_api(request):
    if "/pods" in request.path:
        return json.dumps({"items": [pod(index) for index in range(PODS)]})
    return json.dumps({"spec": {"replicas": PODS, "updateStrategy": {"type": "RollingUpdate"}},
                       "status": {"readyReplicas": PODS, "updateRevision": "a", "currentRevision": "a"}})


@contextlib.contextmanager
def serving(port, answer, tls=None):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            body = answer(self).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_PATCH = do_GET

        def log_message(self, *_):
            pass

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 2 * PODS

    with Server(("", port), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


@contextlib.contextmanager
def made_up_kubernetes(answer_ready, answer_metrics):
    """Yields the environment of a command that runs in a pod."""
    assert own_namespaces.is_inside(), "this test would hide the machine's own /run"
    subprocess.run(["sh", "-ec", "ip link set lo up; mount -t tmpfs tmpfs /run"], check=True, timeout=60)
    ACCOUNT.mkdir(parents=True)
    for name in ("namespace", "token"):
        (ACCOUNT / name).write_text("test\n", encoding="ascii")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=api", "-addext",
                    "subjectAltName=IP:127.0.0.1", "-keyout", ACCOUNT / "key", "-out", ACCOUNT / "ca.crt"],
                   check=True, capture_output=True, timeout=60)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(ACCOUNT / "ca.crt", ACCOUNT / "key")
    with serving(6443, answer_as_api, tls), serving(8547, answer_ready), serving(7300, answer_metrics):
        yield {**os.environ, "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "6443"}


@pytest.mark.skipif(os.geteuid() != 0, reason="this test needs root")
@pytest.mark.namespaces("net", "mount")
@pytest.mark.sanitizers
def test_rollout_asks_all_pods_at_once(bin_dir):
    """Otherwise each pod on a failed machine would delay the hold. No pod answers until all have been asked."""
    ready, metrics = threading.Barrier(PODS, timeout=10), threading.Barrier(PODS, timeout=10)

    def answer_ready(request):
        ready.wait()
        return "not ready: paused\n" if request.headers["Host"] == f"127.0.1.{PAUSED + 1}:8547" else "ready\n"

    def answer_metrics(_):
        metrics.wait()
        return ""

    with made_up_kubernetes(answer_ready, answer_metrics) as env:
        done = subprocess.run([bin_dir / "conductorctl", "rollout", "prepare", NAME, str(PODS)], env=env,
                              capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0 and not ready.broken and not metrics.broken, done
    assert done.stdout.count(" ready") == PODS - 1 and f"pod {PAUSED} is paused" in done.stdout, done.stdout
