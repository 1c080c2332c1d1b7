"""HTTP clients that keep their connection, as load balancers do, and the JWTs that they present."""

import base64
import http.client
import json

from support.identity_provider import signing_key
from support.mesh_traffic import HOST, entry


class KeepAlive:
    """Reconnects only after `Connection: close` or a failure, and retries nothing."""

    def __init__(self, port, path="/", headers=None):
        self.connection, self.path, self.headers = http.client.HTTPConnection(HOST, port, timeout=30), path, headers or {}

    def get(self, path=None, headers=None):
        """200, or what went wrong."""
        try:
            self.connection.request("GET", path or self.path, headers=headers or self.headers)
            response = self.connection.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException) as error:
            self.connection.close()
            return repr(error)
        return 200 if response.status == 200 else f"{response.status} {body.decode()}"

    def __del__(self):
        self.connection.close()


class Issuer:
    """A jwt-provider with a new key. With `file`, the key set is missing there until publish()."""

    def __init__(self, agent, folder, name, file=None, **fields):
        key = signing_key(folder / f"{name}.key", "P-256")
        self.file, self.keys = file, json.dumps({"keys": [key.jwk()]})
        self.bearer = {"Authorization": "Bearer " + key.sign("ES256", iss=name, exp=2**32)}
        self.required = {"Providers": [{"Name": name}]}
        source = {"Filename": str(file)} if file else {"JWKS": base64.b64encode(self.keys.encode()).decode()}
        entry(agent, "jwt-provider", name, Issuer=name, JSONWebKeySet={"Local": source}, **fields)

    def publish(self):
        self.file.write_text(self.keys)
