"""A mock of S3 as far as snapshots need it. It checks signatures and checksums, and fails on demand."""

import base64
import hashlib
import hmac
import re
import urllib.parse
from xml.sax.saxutils import escape

from support.aws import mock_server

KEY_ID, SECRET, REGION = "AKIDEXAMPLE", "s3cr3t/with+signs", "eu-test-1"
PAGE = 2  # names in one response


def signature(request, secret, signed, scope):
    lines = "".join(f"{name}:{request.headers[name].strip()}\n" for name in signed)
    parameters = sorted(urllib.parse.parse_qsl(request.query, keep_blank_values=True))
    query = "&".join("=".join(urllib.parse.quote(part, safe="-_.~") for part in each) for each in parameters)
    whole = "\n".join([request.method, request.path, query, lines, ";".join(signed), request.headers["x-amz-content-sha256"]])
    key = ("AWS4" + secret).encode()
    for part in scope:
        key = hmac.digest(key, part.encode(), "sha256")
    text = "\n".join(["AWS4-HMAC-SHA256", request.headers["x-amz-date"], "/".join(scope), hashlib.sha256(whole.encode()).hexdigest()])
    return hmac.new(key, text.encode(), "sha256").hexdigest()


def refusal(status, code, text):
    return status, f"<?xml version='1.0'?><Error><Code>{code}</Code><Message>{text}</Message></Error>"


class s3_store(mock_server):
    """`files`: its objects by key. `keys`: (secret, session token) by access key ID. `uploaders`: the key ID of each stored upload.
    `intercept(request)` may return a response in the store's place."""

    def __init__(self, bucket, path="", tls=None):
        self.bucket, self.path = bucket, path
        self.files, self.uploaders = {}, []
        self.keys = {KEY_ID: (SECRET, None)}
        self.allows_anonymous = False
        self.intercept = lambda request: None
        super().__init__(tls)

    def respond(self, request):
        if response := self.intercept(request):
            return response
        form = r"AWS4-HMAC-SHA256 Credential=([^/]+)/([^,]+),SignedHeaders=([^,]+),Signature=(\w+)"
        given = re.fullmatch(form, request.headers.get("authorization", ""))
        if "authorization" not in request.headers and self.allows_anonymous:
            return self.carry_out(request, None)
        secret, token = self.keys.get(given and given[1], (None, None))
        if not secret or token != request.headers.get("x-amz-security-token"):
            return refusal(403, "InvalidAccessKeyId", "The key is not known.")
        if signature(request, secret, given[3].split(";"), given[2].split("/")) != given[4]:
            return refusal(403, "SignatureDoesNotMatch", "The signature is another one.")
        if hashlib.sha256(request.body).hexdigest() != request.headers["x-amz-content-sha256"]:
            return refusal(400, "XAmzContentSHA256Mismatch", "The body is another one.")
        return self.carry_out(request, given[1])

    def carry_out(self, request, key_id):
        bucket, _, key = urllib.parse.unquote(request.path).removeprefix(self.path + "/").partition("/")
        if bucket != self.bucket or not request.path.startswith(self.path):
            return refusal(404, "NoSuchBucket", "The bucket is not there.")
        if request.method == "PUT":
            digest = hashlib.md5(request.body)
            # Like a bucket with Object Lock, it insists on the header.
            if request.headers.get("content-md5") != base64.b64encode(digest.digest()).decode():
                return refusal(400, "BadDigest", "Content-MD5 is missing or does not match.")
            self.files[key] = request.body
            self.uploaders.append(key_id)
            return 200, "", {"ETag": f'"{digest.hexdigest()}"'}
        if request.method == "DELETE":
            self.files.pop(key, None)
            return 204, ""
        return 200, self.listing(dict(urllib.parse.parse_qsl(request.query, keep_blank_values=True)))

    def listing(self, query):
        names = [name for name in sorted(self.files) if name.startswith(query["prefix"]) and name > query.get("continuation-token", "")]
        listed = "".join(f"<Contents><Key>{escape(name)}</Key></Contents>" for name in names[:PAGE])
        if names[PAGE:]:
            listed += f"<IsTruncated>true</IsTruncated><NextContinuationToken>{escape(names[PAGE - 1])}</NextContinuationToken>"
        return f'<?xml version="1.0"?><ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{listed}</ListBucketResult>'
