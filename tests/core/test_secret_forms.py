"""One rule finds secrets in variables, commands and files, and one hides them."""

import time

import pytest

from confman_tui.core.secret import hide, hide_in_output, remember
from confman_tui.core.text.secret_forms import (
    redact_secrets,
    secrets_in_command,
    secrets_in_text,
    secrets_in_variables,
    shown_variable,
)

SECRET = "c0rrect-horse"
TEXTS = [
    "postgres://app:SECRET@db/app",
    "redis://:SECRET@db:6379",
    "https://host/path?user=a&token=SECRET&x=1",
    "app:SECRET@tcp(db:3306)/app",
    "Server=db;User Id=app;Password=SECRET;Pooling=true",
    "Driver=x;Uid=app;Pwd=SECRET;Port=1",
    "host=db password=SECRET dbname=app",
    "host=db password='SECRET' dbname=app",
    '{"api_key": "SECRET", "port": 1}',
    '{"auth": {"user": "app", "password": "SECRET"}}',
    'acl { tokens { initial_management = "SECRET" } }',
    '{"tokens": {"agent": "SECRET"}}',
    'api_keys = ["SECRET"]',
    'encrypt = "SECRET"',
    "store:\n  password: SECRET\n  port: 1",
    "port 1\nrequirepass SECRET\n",
    "<password>SECRET</password>",
    "Authorization: Bearer SECRET",
    "X-Vault-Token: SECRET",
    "serve --password SECRET --port 1",
    "serve -token=SECRET",
    "-Ddb.password=SECRET -Xmx1g",
    "etcdctl --user root:SECRET get",
    "curl -u root:SECRET host",
    "PGPASSWORD=SECRET psql",
    "-----BEGIN EC PRIVATE KEY-----\nc0rrect+horse\n-----END EC PRIVATE KEY-----",
]


@pytest.mark.parametrize("text", TEXTS)
def test_each_form_is_found_in_a_file_a_variable_and_a_script(text):
    secret = SECRET if "SECRET" in text else "c0rrect+horse"
    text = text.replace("SECRET", secret)
    assert secret in secrets_in_text(text)
    assert secret in secrets_in_variables({"SETTINGS": text})
    assert secret in secrets_in_command(["sh", "-c", text])
    assert secret not in shown_variable("SETTINGS", text) + " ".join(redact_secrets(["sh", "-c", text]))


@pytest.mark.parametrize(
    "words",
    [["--password", "two words;x"], ["--password=two words"], ["-secret-id", "two words"], ["Auth:Key=two words"]],
)
def test_the_value_of_a_flag_is_its_whole_word(words):
    value = words[-1].rpartition("=")[2]
    assert value in secrets_in_command(["node", *words])
    assert "words" not in " ".join(redact_secrets(words))


@pytest.mark.parametrize("name", ["DB_PASS", "MYSQL_PWD", "CONSUL_HTTP_AUTH", "ETCDCTL_USER", "API_KEYS"])
def test_the_password_of_a_login_is_a_secret_by_itself(name):
    assert SECRET in secrets_in_variables({name: f"admin:{SECRET}"})


def test_a_password_in_a_url_is_also_known_decoded():
    assert {"p%40ss%2Fword", "p@ss/word"} <= secrets_in_text("amqp://app:p%40ss%2Fword@queue")


def test_settings_paths_and_switches_are_no_secrets(tmp_path):
    variables = {"PWD": "/nowhere/else", "TOKEN_TTL": "300000", "CLIENT_KEY": f"{tmp_path}/client", "USE_AUTH": "false"}
    assert (
        secrets_in_variables(
            variables
            | {
                "REMOTE": "ssh://git@host/repo",
                "USER": "somebody",
                "ETCD_INITIAL_CLUSTER_TOKEN": "etcd-cluster",
                "PATH": "/opt/token:/no/where",
            }
        )
        == set()
    )
    assert (
        secrets_in_command(["etcd", "--key-file", "certs/server", "--password", "--verbose", "--tls-key=a.pem"])
        == set()
    )


@pytest.mark.parametrize(
    "unit", ["token=", "a:", "://", "-", "password ", 'key="', "a", "tokens{", "token=;", "user=", "\n "]
)
def test_a_long_file_is_read_in_linear_time(unit):
    began = time.process_time()
    secrets_in_text(unit * (100_000 // len(unit)))
    assert time.process_time() - began < 5.0


def test_a_secret_is_hidden_in_each_spelling():
    remember(['pa"ss/w&rd\\'])
    for spelling in ('pa"ss/w&rd\\', 'pa\\"ss/w&rd\\\\', "pa&quot;ss/w&amp;rd\\", "pa%22ss%2Fw%26rd%5C"):
        assert hide(f"a {spelling}!") == hide_in_output(f"a {spelling}!") == "a (hidden)!"


def test_a_secret_that_is_a_word_or_a_number_changes_no_result():
    remember(["failed", "etcd", "follower", "12345678"])
    result = '{"verdict": "failed", "role": "follower", "at": 1712345678.5}'
    assert hide_in_output(result) == result
    assert hide("failed with etcd in etcdserver") == "(hidden) with (hidden) in etcdserver"
