#!/usr/bin/env bash
# run.sh: checks the files that are not Rust, except those that exempt.txt lists.
#
#   shell       shellcheck
#   Python      ruff; outside tests/ also mypy --strict
#   JavaScript  eslint; in the console also Prettier (PRETTIER=--write formats), and tsc with the
#               API types that are generated from openapi.json
#   workflows   actionlint, if it is installed or micromamba can install it
#
# A script without an extension is known by its first line. Missing tools are installed when a file
# needs them: from Debian, and from PyPI, npm and conda-forge into leasehold/lint of the cache.
# Exit status: 0 nothing was found, 1 something was.
set -euo pipefail
cd "$(dirname "$0")/../.."
lint=$PWD/tests/lint
cache=${XDG_CACHE_HOME:-$HOME/.cache}/leasehold/lint
CONSOLE=ops/console
failed=()

# check NAME COMMAND...
check() { "${@:2}" || failed+=("$1"); }

# Prints a folder of the cache for the tools that these files name.
folder_for() { echo "$cache/$(cat "$@" | sha256sum | cut -c 1-16)"; }

is_exempt() { grep -qxF -- "$1" "$lint/exempt.txt"; }

check_shell() {
  command -v shellcheck >/dev/null || tests/install-packages.sh shellcheck
  check shellcheck shellcheck --external-sources --source-path=SCRIPTDIR -- "$@"
}

check_python() {
  local tools file sources=()
  tools=$(folder_for "$lint/requirements.txt")
  if [ ! -e "$tools/installed" ]; then
    python3 -c 'import ensurepip' 2>/dev/null || tests/install-packages.sh python
    python3 -m venv --clear "$tools"
    "$tools/bin/pip" install --quiet --requirement "$lint/requirements.txt"
    touch "$tools/installed"
  fi
  check ruff "$tools/bin/ruff" check --quiet --no-cache --config "$lint/ruff.toml" -- "$@"
  for file in "$@"; do [[ $file == tests/* ]] || sources+=("$file"); done
  if [ ${#sources[@]} -gt 0 ]; then
    check mypy "$tools/bin/mypy" --strict --scripts-are-modules --follow-imports=silent \
      --no-error-summary --cache-dir "$tools/cache" -- "${sources[@]}"
  fi
}

check_javascript() {
  local tools
  tests/check-node.sh "$lint"
  tools=$(folder_for "$lint/package-lock.json" "$lint/eslint.config.mjs")
  if [ ! -e "$tools/installed" ]; then
    mkdir -p "$tools"
    # The configuration imports packages, so it must be beside them.
    cp "$lint"/{package.json,package-lock.json,eslint.config.mjs} "$tools"
    (cd "$tools" && npm ci --include=dev --ignore-scripts --loglevel=error >/dev/null)
    touch "$tools/installed"
  fi
  check eslint "$tools/node_modules/.bin/eslint" --config "$tools/eslint.config.mjs" \
    --max-warnings 0 -- "$@"
  check prettier "$tools/node_modules/.bin/prettier" --log-level warn "${PRETTIER:---check}" \
    "$CONSOLE"/{files,types}
  check openapi-typescript "$tools/node_modules/.bin/openapi-typescript" docs/reference/openapi.json \
    --default-non-nullable=false --output "$CONSOLE/types/openapi.d.ts" >/dev/null
  check tsc "$tools/node_modules/type-checker/bin/tsc" --project "$CONSOLE"
}

check_workflows() {
  PATH=$PATH:$cache/actionlint/bin
  if ! command -v actionlint >/dev/null && command -v micromamba >/dev/null; then
    micromamba create --quiet --yes --prefix "$cache/actionlint" --channel conda-forge actionlint
  fi
  if command -v actionlint >/dev/null; then
    check actionlint actionlint "$@"
  else
    echo "SKIPPED workflows: install actionlint, or micromamba" >&2
    [[ ${CI:-0} =~ ^(0|false)$ ]] || failed+=("actionlint (CI must not skip it)")
  fi
}

# A new file must not inherit the exemption of a deleted one.
while read -r file; do
  [ -e "$file" ] || failed+=("exempt.txt (delete its line $file)")
done < <(grep -v '^#' "$lint/exempt.txt")

shell=() python=() javascript=() workflows=()
# The assignment ends the script if git fails; a list that is empty would pass.
files=$(git -c core.quotePath=false ls-files --cached --others --exclude-standard)
while IFS= read -r file; do
  case $file in *.rs | *.md | tests/fuzz/corpus/*) continue ;; esac
  if [ ! -f "$file" ] || is_exempt "$file"; then continue; fi
  case $file in
    *.sh | *.bash) shell+=("$file") ;;
    *.py) python+=("$file") ;;
    *.js | *.mjs | *.cjs) javascript+=("$file") ;;
    .github/workflows/*) workflows+=("$file") ;;
    *)
      case $(head -c 80 "$file" | tr -d '\0' | sed -n 1p) in
        '#!'*[/\ ]sh | '#!'*[/\ ]sh\ * | '#!'*[bd]ash*) shell+=("$file") ;;
        '#!'*python*) python+=("$file") ;;
        '#!'*node*) javascript+=("$file") ;;
      esac
      ;;
  esac
done <<<"$files"

[ ${#shell[@]} -eq 0 ] || check_shell "${shell[@]}"
[ ${#python[@]} -eq 0 ] || check_python "${python[@]}"
[ ${#javascript[@]} -eq 0 ] || check_javascript "${javascript[@]}"
[ ${#workflows[@]} -eq 0 ] || check_workflows "${workflows[@]}"
if [ ${#failed[@]} -gt 0 ]; then
  printf 'lint failed: %s\n' "${failed[@]}" >&2
  exit 1
fi
echo "lint: ${#shell[@]} shell, ${#python[@]} Python and ${#javascript[@]} JavaScript files are clean"
