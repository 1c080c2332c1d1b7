"""An authority of a test's own, and certificates that it signs, made by the program itself; and others made by openssl."""

import datetime
import subprocess

from support.agent import BINARY


class authority:
    def __init__(self, folder):
        self.folder = folder
        folder.mkdir(exist_ok=True)
        self.make("ca", "create")
        self.file = folder / "consul-agent-ca.pem"

    def make(self, *words):
        done = subprocess.run([BINARY, "tls", *words], cwd=self.folder, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def sign(self, kind="server", datacenter="dc1", *more):
        """The settings of one that has this certificate."""
        saved = self.make("cert", "create", f"-{kind}", f"-dc={datacenter}", *more).split("Saved ")
        certificate, key = (self.folder / name.split()[0] for name in saved[-2:])
        return {"ca_file": str(self.file), "cert_file": str(certificate), "key_file": str(key)}

    def sign_for(self, name, begins, ends):
        """A certificate that is good between two dates, YYYYMMDDHHMMSSZ: the program makes only those that begin now."""
        rules = "\n".join(
            [
                "[ca]\ndefault_ca=a\n[a]",
                f"database={self.folder}/index.txt\nnew_certs_dir={self.folder}\nrand_serial=yes\ndefault_md=sha256\npolicy=p\nx509_extensions=x",
                "[p]\ncommonName=supplied\n[x]\nextendedKeyUsage=clientAuth,serverAuth",
            ]
        )
        (self.folder / "rules").write_text(rules)
        (self.folder / "index.txt").write_text("")

        def openssl(*words):
            subprocess.run(["openssl", *words], cwd=self.folder, check=True, capture_output=True)

        openssl(
            "req",
            "-new",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-nodes",
            "-subj",
            f"/CN={name}",
            "-keyout",
            f"{name}.key",
            "-out",
            f"{name}.csr",
        )
        openssl(
            "ca",
            "-batch",
            "-config",
            "rules",
            "-cert",
            str(self.file),
            "-keyfile",
            "consul-agent-ca-key.pem",
            "-startdate",
            begins,
            "-enddate",
            ends,
            "-in",
            f"{name}.csr",
            "-out",
            f"{name}.crt",
        )
        return {"ca_file": str(self.file), "cert_file": str(self.folder / f"{name}.crt"), "key_file": str(self.folder / f"{name}.key")}


def openssl(*words, **more):
    done = subprocess.run(["openssl", *map(str, words)], capture_output=True, check=False, **more)
    assert done.returncode == 0, done.stderr
    return done.stdout


CA = ("basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign")
DAY = 86400


class certificate:
    """A certificate of a third party's PKI. `extensions` are lines of x509v3_config; `valid` is in seconds from now."""

    def __init__(self, folder, name, *extensions, issuer=None, valid=(-DAY, 365 * DAY), key="ec", digest="sha256"):
        self.folder = folder / f"{len(list(folder.iterdir()))}-{name}"
        self.folder.mkdir()
        self.file, self.key = self.folder / "cert.pem", self.folder / "key.pem"
        if isinstance(key, certificate):
            self.key = key.key
            new_key = ["-key", self.key]
        else:
            new_key = ["-newkey", key, *(["-pkeyopt", "ec_paramgen_curve:P-256"] if key == "ec" else []), "-nodes", "-keyout", self.key]
        openssl("req", "-new", *new_key, "-subj", f"/CN={name}", "-out", "csr", cwd=self.folder)
        rules = ["[ca]", "default_ca=a", "[a]", "database=index", "new_certs_dir=.", "rand_serial=yes", "policy=p", "x509_extensions=x"]
        rules += ["[p]", "commonName=supplied", "[x]", "subjectKeyIdentifier=hash", *extensions]
        (self.folder / "rules").write_text("\n".join(rules))
        (self.folder / "index").touch()
        now = datetime.datetime.now(datetime.UTC).replace(microsecond=0)
        self.begins, self.ends = (now + datetime.timedelta(seconds=each) for each in valid)
        dates = ["-startdate", f"{self.begins:%Y%m%d%H%M%SZ}", "-enddate", f"{self.ends:%Y%m%d%H%M%SZ}"]
        signer = ["-cert", issuer.file, "-keyfile", issuer.key] if issuer else ["-selfsign", "-keyfile", self.key]
        openssl(
            "ca", "-batch", "-notext", "-config", "rules", "-md", digest, *signer, *dates, "-in", "csr", "-out", self.file, cwd=self.folder
        )

    def issue(self, name, *extensions, **more):
        return certificate(self.folder.parent, name, *extensions, issuer=self, **more)

    def followed_by(self, *others):
        """Appends their certificates to its file."""
        self.file.write_text("".join(each.file.read_text() for each in (self, *others)))
        return self

    def settings(self, ca):
        return {"ca_file": str(ca.file), "cert_file": str(self.file), "key_file": str(self.key)}
