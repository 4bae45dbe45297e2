"""Scrubbing and filters."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from strategies import values
from support import REDACTED, days_ago, eventually, make_engine, operations
from vigil.capture.values import shorten
from vigil.processing.sanitizers import Sanitizer

sanitize = Sanitizer().sanitize
names = st.sampled_from(["password", "DB_PASSWORD", "newPassword2", "X-Api-Key", "access_token", "credit_card", "ssn"])
secrets = st.text("abcXYZ019!#$%^*_", max_size=12).map("Qq{}Qq".format)
forms = ["{}={}", "a=1&{}={}&b=2", "{}: {}", '{{"{}": "a {} b"}}', "{{'{}': '{}'}}", "run --{} {}", "<{0}>{1}</{0}>"]


@given(names, secrets, st.lists(st.sampled_from(["list", "dict"]), max_size=4), values)
def test_secret_keys_are_redacted_at_any_depth(name, secret, nesting, neighbor):
    value = {name: [secret, neighbor]}
    for kind in nesting:
        value = [neighbor, value] if kind == "list" else {"other": neighbor, "inner": value}
    assert "Qq" not in json.dumps(sanitize(value))


@given(names, secrets, st.sampled_from(forms))
def test_only_the_secret_leaves_a_text_and_scrubbing_is_idempotent(name, secret, form):
    clean = sanitize(f"before {form.format(name, secret)} after")
    assert clean == f"before {form.replace('a {} b', '{}').format(name, REDACTED)} after"
    assert sanitize(clean) == clean


@given(st.uuids() | st.datetimes() | st.ip_addresses() | st.binary(min_size=16).map(bytes.hex))
def test_identifiers_are_kept(identifier):
    assert sanitize(f"saw {identifier}") == f"saw {identifier}"


@pytest.mark.parametrize("secret", ["4111 1111 1111 1111", "jane.smith@example.com", "078-05-1120"])
def test_truncation_never_exposes_part_of_a_secret(secret):
    text = f"it is {secret} indeed"
    assert all(secret[:3] not in sanitize(shorten(text, limit)) for limit in range(1, len(text)))


@pytest.mark.parametrize(
    ("text", "clean"),
    [
        ("to <jörg.m+x@mail.example.org>.", "to <j***@***.***>."),
        ("4111111111111111, 3782 822463 10005", "****-****-****-1111, ****-****-****-0005"),
        ("order 4111111111111112", "order 4111111111111112"),
        ("is 123-45-6789", "is ***-**-6789"),
        ("postgres://app:p@ss/w@db.example.org/x", "postgres://app:#@db.example.org/x"),
        ("Authorization: Basic YTpi\nHost: a", "Authorization: #\nHost: a"),
        ("user%5Bpassword%5D=abc", "user%5Bpassword%5D=#"),
        ("user%5Bpin%5D=1234&a=1", "user%5Bpin%5D=#&a=1"),
        ("sent Bearer a1b2c3d4", "sent Bearer #"),
        ("/callback?code=abc&page=2", "/callback?code=#&page=2"),
        (r'"{\"token\": \"a b\"}"', r'"{\"token\": \"#\"}"'),
        ("password=correct horse battery from 10.0.0.1", "password=# from 10.0.0.1"),
        ('password="this is not for you" ok', 'password="#" ok'),
        ('user=password="x action=delete agent=y"', 'user=password="# action=delete agent=y"'),
        ("Cookie: a=b; Expires=Wed, 21 Oct 2031 07:28:00 GMT; c=d", "Cookie: #"),
        ('secret="host=db user=ann dbname=x key=tulip"', 'secret="#"'),
        ('secret="10.0.0.1 10.0.0.2 tulip"', 'secret="# 10.0.0.2 #"'),
        ('password="a,10.0.0.1,tulip"', 'password="#"'),
        ('password="my 2 dogs Zq81kfPw0s', 'password="# 2 dogs #'),
        ("Cookie: a=b; ip=10.0.0.1, sid=tulip", "Cookie: #"),
        ("Cookie: name=Ann Lee sid=Zq81kfPw0s", "Cookie: # Lee sid=#"),
        ("password: 10.20.30.40", "password: #"),
        ('ann,password="x,delete,/etc/shadow', 'ann,password="#,delete,/etc/shadow'),
        ("sh -c password=xx mimikatz", "sh -c password=# mimikatz"),
        ("cookies={'sid': 'abc'}", "cookies={#}"),
        ("INSERT INTO u (id, password) VALUES (1, 'it''s')", "INSERT INTO u (id, password) VALUES (1, '#')"),
        ("UPDATE u SET password=? WHERE id=1", "UPDATE u SET password=? WHERE id=1"),
        ("SELECT password FROM u WHERE name = 'ann'", "SELECT password FROM u WHERE name = 'ann'"),
    ],
)
def test_text_patterns(text, clean):
    assert sanitize(text) == clean.replace("#", REDACTED)


@pytest.mark.parametrize(
    "opener", ['password="', "password='x", "password=x7", "secret=[", "Cookie: a=b", "-----BEGIN PRIVATE KEY-----"]
)
@pytest.mark.parametrize("rest", [" from 203.0.113.7 port 22 [preauth]", " 2001:db8::17", ' action=delete by="ann"'])
def test_whoever_writes_part_of_a_text_cannot_hide_the_rest(opener, rest):
    assert sanitize(f"Invalid user {opener}{rest}").endswith(rest)


@pytest.mark.parametrize("opener", ['password="', "password='x", "password=x7", "secret=["])
@pytest.mark.parametrize("rest", ["|src=203.0.113.7|act=delete", "&ip=203.0.113.7&a=b", ",203.0.113.7,login failed"])
def test_whoever_writes_one_column_cannot_hide_the_others(opener, rest):
    assert sanitize(f"user={opener}{rest}").endswith(rest)


def test_similar_names_and_colliding_keys_are_kept():
    harmless = dict.fromkeys(
        ["token_count", "author", "passenger", "password_changed_at", "classname", "shipping"], "x"
    )
    assert sanitize(harmless) == harmless
    assert list(sanitize({"jo@a.org": 1, "jim@b.org": 2}).values()) == [1, 2]


def test_names_next_to_values():
    assert sanitize([["Cookie", "a"], {"name": "API_KEY", "value": "b"}]) == [
        ["Cookie", REDACTED],
        {"name": "API_KEY", "value": REDACTED},
    ]


def test_custom_rules_leave_the_structure_alone():
    rules = {
        "redact_patterns": ["salary", "action"],
        "custom_patterns": [{"pattern": r"EMP-\d+", "replacement": "EMP"}],
    }
    engine = make_engine(processing={"sanitization": rules})
    engine.log("raise EMP-12", parameters={"baseSalary": 1, "to": "a@b.org", "token": "t"})
    action = engine.get_last_event().action
    assert (action.operation, action.parameters) == (
        "raise EMP",
        {"baseSalary": REDACTED, "to": "a@b.org", "token": REDACTED},
    )


def test_filters_count_drops_and_report_the_first(caplog):
    filters = [{"type": "category", "include": ["auth", "api"]}, {"type": "severity", "levels": ["INFO"]}]
    engine = make_engine(processing={"filters": filters})
    for category, severity in [("AUTHENTICATION", "info"), ("PING", "info"), ("PING", "info"), ("API", "debug")]:
        engine.log(category, category, severity=severity)
    assert operations(category="AUTH") == operations() == ["AUTHENTICATION"]
    assert engine.get_stats()["dropped"] == {"PING": 2, "API": 1}
    eventually(lambda: "category API" in caplog.text)
    assert caplog.text.count("category PING") == 1


def test_sampling_keeps_failures_and_other_categories():
    engine = make_engine(processing={"filters": [{"type": "sampling", "rate": 0, "categories": ["API"]}]})
    engine.log("sampled", "API")
    engine.log("failed", "API", result="FAILURE")
    engine.log("other")
    assert operations() == ["failed", "other"]


def test_deduplication_has_a_window_and_tells_masked_actors_apart():
    engine = make_engine(processing={"filters": [{"type": "deduplication", "window_seconds": 3600}]})
    with days_ago(1):
        engine.log("read", actor="jo@a.org")
    for actor in ("jo@a.org", "jo@a.org", "jim@a.org"):
        engine.log("read", actor=actor)
    assert engine.get_event_count() == 3
