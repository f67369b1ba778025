"""The reference for the RPC rate: nginx with one worker and a fixed answer."""
import contextlib
import pathlib
import shutil
import subprocess
import tempfile

from tools import cl

CONFIG = """
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
    access_log off;
    keepalive_requests 1000000000;
    default_type application/json;
    client_body_temp_path temp;
    proxy_temp_path temp;
    fastcgi_temp_path temp;
    uwsgi_temp_path temp;
    scgi_temp_path temp;
    server {
        listen 127.0.0.1:%d;
        return 200 '{"jsonrpc":"2.0","id":1,"result":true}';
    }
}
"""


@contextlib.contextmanager
def serve():
    """Yields the port."""
    program = shutil.which("nginx") or shutil.which("/usr/sbin/nginx")
    if not program:
        raise RuntimeError("nginx is not installed: packaging/install-deps --bench")
    port, = cl.free_ports(1)
    with tempfile.TemporaryDirectory(prefix="op-conductor-nginx-") as directory:
        config = pathlib.Path(directory, "nginx.conf")
        config.write_text(CONFIG % port)
        with subprocess.Popen([program, "-p", directory, "-c", config, "-e", "stderr"]) as process:
            try:
                cl.wait_for(config.with_suffix(".pid").exists, 10, "nginx to listen")
                yield port
            finally:
                process.kill()
