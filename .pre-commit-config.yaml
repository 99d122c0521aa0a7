# The checks of tests/check.py that take seconds, by the tools of the environment that is active: their versions are
# those of pyproject.toml. Set up once: pip install pre-commit && pre-commit install
repos:
  - repo: local
    hooks:
      - id: ruff-check
        name: ruff check
        entry: ruff check --force-exclude
        language: system
        types_or: [python, pyi]
      - id: ruff-format
        name: ruff format
        entry: ruff format --force-exclude
        language: system
        types_or: [python, pyi]
      - id: plain-code
        name: plain code
        entry: python -m tests.support.plain_code
        language: system
        files: ^confman_tui/.*\.py$
      - id: import-linter
        name: lint-imports
        entry: lint-imports
        language: system
        pass_filenames: false
        files: ^(confman_tui/.*\.py|pyproject\.toml)$
      - id: mypy
        name: mypy
        entry: mypy
        language: system
        pass_filenames: false
        files: ^((confman_tui|tests)/.*\.py|pyproject\.toml)$
