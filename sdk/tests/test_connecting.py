"""Addresses, tokens, certificates and timeouts."""

import socket

import pytest

from conftest import CallError


def test_https_needs_a_trusted_certificate(connect, node, topic):
    url = node.url.replace("http", "https")
    with pytest.raises(CallError, match="certificate"):
        connect(url=url, retry_for=3600)("send", events=topic.events(1))
    client = connect(url=url, ca_file=str(node.directory / "tls.crt"), token=node.token + "\n")
    assert client("send", events=topic.events(1)) == 1
    client("tail", query=topic.query)
    assert client("next_batch")["events"] == []


def test_a_missing_token_is_not_retried(connect, proxy):
    with pytest.raises(CallError, match="token_needed"):
        connect(token="")("query", query="*")
    assert len(proxy.seen) == 1


def test_bad_options_are_refused_at_once(connect, node):
    with pytest.raises(CallError, match="address"):
        connect(url=f"127.0.0.1:{node.port}")
    with pytest.raises(CallError, match=r"^a token has only visible ASCII characters$"):
        connect(token="two\nlines")


def test_a_silent_server_times_out(connect):
    with socket.create_server(("127.0.0.1", 0)) as server:
        client = connect(url=f"http://127.0.0.1:{server.getsockname()[1]}", timeout=0.1, retry_for=0.4)
        with pytest.raises(CallError, match=r"timed out|timeout"):
            client("query", query="*")
