"""What the fields of a request are filled with, all drawn from one seed: sensible values, and every kind of text,
numbers at their ends and deep nesting."""
import random
import re
import uuid

WORDS = [b"a", b"b", b"c", b"d", b"e"]
LETTERS = "ä€😀".encode()
RIGHT_TO_LEFT = "שלום \u202eabc\u202c مرحبا".encode()
TEXTS = [
    b"", b" ", b"\0", b"a\0b", b"\xff", b"caf\xe9", LETTERS, LETTERS[:-1], LETTERS[1:], RIGHT_TO_LEFT, "\u2028\ufeff\ufffe".encode(),
    b"\xed\xa0\x80", b"\xc0\x80", b"\xf4\x90\x80\x80", b"\r\n\t\x1b[0m\x7f", b"\"'`\\", b"%s%n%00%zz", b"${name.full}${match(9)}",
    b"../../..", b"a//b/./c", b".", b"..", b"*", b"-", b"--", b"-help", b"@", b"=", b"&", b"#?;", b"<b>", b"null", b"true", b"a.b.c",
    b"(a+)+$", b"(", b"[", b"\\", b"a" * 512, b"a" * 513, b"a" * 16_385, bytes(range(256)),
]
LONG = 100_000
LONG_TEXTS = [b"a" * LONG, "ä".encode() * (LONG // 2), RIGHT_TO_LEFT * (LONG // len(RIGHT_TO_LEFT)), b"\0" * LONG, b"/" * LONG, b"(" * LONG]
NUMBERS = [b"0", b"-0", b"-1", b"1", b"127", b"128", b"255", b"256", b"65535", b"65536", b"2147483647", b"2147483648", b"-2147483649",
           b"4294967296", b"9007199254740993", b"9223372036854775807", b"9223372036854775808", b"-9223372036854775809",
           b"18446744073709551615", b"18446744073709551616", b"1e18", b"1e308", b"1e309", b"-1e309", b"0.5", b"1e-400", b"9" * 400]
# None that a round would see the end of.
DURATIONS = [b"", b"s", b"1", b"1x", b"999999h", b"2562047h47m16.854775807s", b"2562048h", b"9223372036854775808ns", b"1h" * 1000, b"1e9h"]
DEPTHS = [5, 31, 32, 33, 127, 128, 129, 10_000]


class raw(bytes):
    """JSON as it is to be written."""


def nested(levels, opening=b'{"a":', closing=b"}"):
    return raw(opening * levels + b"1" + closing * levels)


class fillings:
    """Of each request a share of the fields is odd: of many none, so that these are accepted."""

    def __init__(self, seed, closed_port):
        self.random = random.Random(seed)
        self.closed = b"127.0.0.1:%d" % closed_port
        self.oddness = 0.0
        self.known = {"session": [], "query": [], "service": [], "check": [], "index": []}  # from earlier responses

    def begin_request(self):
        self.oddness = self.random.choice([0, 0, 0.02, 0.1, 0.3, 0.9])

    # -- what decides ---------------------------------------------------------------

    def chance(self, share):
        return self.random.random() < share

    def odd(self):
        return self.chance(self.oddness)

    def any_of(self, values):
        return self.random.choice(values)

    def each_of(self, fields):
        """Some of the optional fields of an object."""
        return {name: make() for name, make in fields.items() if self.chance(0.4)}

    def several(self, make, most=3):
        return [make() for _ in range(self.random.randint(0, most))]

    # -- texts ----------------------------------------------------------------------

    def odd_text(self):
        kind = self.random.random()
        if kind < 0.03:
            return self.any_of(LONG_TEXTS)
        if kind < 0.3:
            return bytes([self.random.randrange(256)])
        if kind < 0.4:
            return self.random.randbytes(self.random.randint(1, 40))
        if kind < 0.5:
            return self.any_of(WORDS) + self.any_of(TEXTS) + self.any_of(WORDS)
        return self.any_of(TEXTS)

    def text(self, *sensible):
        return self.odd_text() if self.odd() else self.any_of(sensible or WORDS)

    def uuid(self, kind):
        """An id that an answer told, or one of nothing."""
        known = self.known.get(kind)
        return self.text(self.any_of(known) if known and self.chance(0.8) else str(uuid.UUID(int=7)).encode())

    # -- what JSON has beside them --------------------------------------------------

    def value(self, sensible):
        """A field of JSON: now and then of another type."""
        if not self.odd():
            return sensible
        kind = self.random.random()
        if kind < 0.5:
            return self.odd_text()
        if kind < 0.75:
            return raw(self.any_of(NUMBERS))
        if kind < 0.9:
            return raw(self.any_of([b"null", b"true", b"[]", b"{}", b"[null]", b'{"":null}', b'"\\ud800"', b"", b"nul"]))
        return nested(self.any_of(DEPTHS), *self.any_of([(b'{"a":', b"}"), (b"[", b"]")]))

    def word(self, *sensible):
        return self.value(self.any_of(sensible or WORDS))

    def number(self, *sensible):
        return raw(self.any_of(NUMBERS)) if self.odd() else self.any_of(sensible or (0, 1, 80, 8080))

    def flag(self):
        return self.value(raw(self.any_of([b"true", b"false"])))

    def duration(self, *sensible):
        return self.any_of(DURATIONS) if self.odd() else self.any_of(sensible or (b"1h", b"72h", b"90m"))

    def pairs(self, make=None):
        return {self.text(b"k", b"version", b"lan"): (make or self.word)() for _ in range(self.random.randint(0, 3))}


def json_text(text):
    """As JSON, with the bytes that are no UTF-8 as they are."""
    return b'"' + re.sub(rb'["\\\x00-\x1f]', lambda found: b"\\u%04x" % found[0][0], text) + b'"'


def to_json(value):
    if isinstance(value, raw):
        return bytes(value)
    if isinstance(value, dict):
        return b"{" + b",".join(json_text(name if isinstance(name, bytes) else name.encode()) + b":" + to_json(each)
                                for name, each in value.items()) + b"}"
    if isinstance(value, list):
        return b"[" + b",".join(map(to_json, value)) + b"]"
    if isinstance(value, bytes):
        return json_text(value)
    return str(value).encode()
