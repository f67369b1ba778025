"""Certificate authorities and certificates for tests, made by the openssl program."""
import pathlib
import subprocess

NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")


def openssl(*args):
    subprocess.run(["openssl", *map(str, args)], check=True, capture_output=True)


class Authority:
    """A CA, with its files in a directory of its own."""

    def __init__(self, directory, name="ca"):
        self.dir = pathlib.Path(directory)
        self.dir.mkdir(parents=True, exist_ok=True)
        self.cert, self.key = self.dir / "ca.crt", self.dir / "ca.key"
        openssl("req", "-x509", *NEW_KEY, "-keyout", self.key, "-out", self.cert, "-days", 3650, "-subj", f"/CN={name}")

    def issue(self, name, days=365):
        """Makes a certificate for a server. It has expired if days is below 0. Returns the paths of certificate and key."""
        cert, key, request = (self.dir / f"{name}.{kind}" for kind in ("crt", "key", "csr"))
        openssl("req", *NEW_KEY, "-keyout", key, "-out", request, "-subj", f"/CN={name}")
        openssl("x509", "-req", "-in", request, "-CA", self.cert, "-CAkey", self.key, "-days", days, "-out", cert)
        return cert, key


def flags(cert, key, ca):
    return [f"--consensus.tls.cert={cert}", f"--consensus.tls.key={key}", f"--consensus.tls.ca={ca}"]


def rpc_flags(cert, key):
    return [f"--rpc.tls.cert={cert}", f"--rpc.tls.key={key}"]
