"""Certificate authorities and certificates for tests, made by the openssl program."""
import pathlib
import subprocess
import time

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

    def issue(self, name, days=365, age_days=0):
        """Makes a certificate for a server, which is valid from age_days ago until days from now. It has expired if days
        is below 0. Returns the paths of certificate and key."""
        cert, key, request = (self.dir / f"{name}.{kind}" for kind in ("crt", "key", "csr"))
        openssl("req", *NEW_KEY, "-keyout", key, "-out", request, "-subj", f"/CN={name}")
        if age_days:
            self.sign_in_the_past(request, cert, days, age_days)
        else:
            openssl("x509", "-req", "-in", request, "-CA", self.cert, "-CAkey", self.key, "-days", days, "-out", cert)
        return cert, key

    def sign_in_the_past(self, request, cert, days, age_days):
        """Before OpenSSL 3.4, only the command ca can set the start of the validity."""
        config, database = self.dir / "ca.cnf", self.dir / "index.txt"
        database.write_text("")
        config.write_text(f"[own]\ndatabase={database}\nserial={self.dir}/serial\npolicy=any\n[any]\ncommonName=supplied\n")
        begin = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() - age_days * 86400))
        openssl("ca", "-batch", "-notext", "-rand_serial", "-config", config, "-name", "own", "-md", "sha256", "-outdir", self.dir,
                "-cert", self.cert, "-keyfile", self.key, "-startdate", begin, "-days", days, "-in", request, "-out", cert)


def flags(cert, key, ca):
    return [f"--consensus.tls.cert={cert}", f"--consensus.tls.key={key}", f"--consensus.tls.ca={ca}"]


def rpc_flags(cert, key):
    return [f"--rpc.tls.cert={cert}", f"--rpc.tls.key={key}"]
