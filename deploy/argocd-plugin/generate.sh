#!/bin/bash
# Renders the chart or kustomization in the current folder, and converts it with `leasehold inject`.
# Argo CD passes the parameter a-b as PARAM_A_B, and the items of an array as PARAM_A_B_0, PARAM_A_B_1 and so on. Its image has no jq.
set -euo pipefail

fail() {
    echo "leasehold plugin: $*" >&2
    exit 1
}

# Without this check, a misspelled parameter would deploy the chart's default values.
allow_only() { # REGEX HINT
    local name
    for name in "${!PARAM_@}" "${!ARGOCD_ENV_@}"; do
        [[ $name =~ ^PARAM_($1)$ ]] || fail "cannot use $name: $2"
    done
}

# ARGOCD_APP_PARAMETERS has all parameters as compact JSON.
count_items() { # PARAMETER
    local json=${ARGOCD_APP_PARAMETERS:-} name="\"name\":\"$1\"" string='"([^"\\]|\\.)*"'
    local array="\"array\":\[(($string,?)+)]"
    if [[ $json =~ $array,$name || $json =~ $name,$array ]]; then
        grep -aoE "$string" <<<"${BASH_REMATCH[1]}" | wc -l
    else
        echo 0
    fi
}

# Argo CD 2 sets no variable for an empty item.
read_array() { # PARAMETER PREFIX    into $items
    local name count
    count=$(count_items "$1")
    items=()
    while name=$2${#items[@]} && [[ -v $name || ${#items[@]} -lt $count ]]; do
        items+=("${!name:-}")
    done

    for name in "${!PARAM_@}"; do
        [[ $name != "$2"* || ${name#"$2"} -lt ${#items[@]} ]] || fail "cannot read item ${#items[@]} of $1: if it is empty, use Argo CD 3"
    done
}

# The sidecar also holds the repositories of other Applications. Helm would split a path at a comma.
file_in_repository() { # PATH
    local root file
    root=$(pwd -P)
    root=${root%"$(realpath -ms -- "/$ARGOCD_APP_SOURCE_PATH")"}
    file=$(realpath -m -- "$1")
    [[ -f $file && $file == "$root"/* && $file != *,* ]] || fail "values-files has '$1': name a file of this repository, without a comma"
    echo "$file"
}

# `helm dependency build` keeps the versions of Chart.lock, but needs the repositories to be added.
fetch_missing_dependencies() {
    local list repository count=0
    list=$(helm dependency list --max-col-width=4096)
    grep -qE $'\tmissing *$' <<<"$list" || return 0

    while read -r _ _ repository _; do
        if [[ $repository == http*://* ]]; then
            helm repo add -- "dependency-$((count += 1))" "$repository"
        fi
    done < <(tr -d ' ' <<<"$list")
    helm dependency build
}

render_chart() {
    local item options=(--include-crds --skip-tests)
    [[ -z ${ARGOCD_APP_NAMESPACE:-} ]] || options+=("--namespace=$ARGOCD_APP_NAMESPACE")
    [[ -z ${KUBE_VERSION:-} ]] || options+=("--kube-version=$KUBE_VERSION")
    [[ -z ${KUBE_API_VERSIONS:-} ]] || options+=("--api-versions=$KUBE_API_VERSIONS")
    read_array values-files PARAM_VALUES_FILES_
    for item in "${items[@]}"; do
        options+=("--values=$(file_in_repository "$item")")
    done

    fetch_missing_dependencies >&2
    # An Application outside of Argo CD's namespace is called NAMESPACE_NAME.
    helm template "${options[@]}" --values=- -- "${PARAM_RELEASE_NAME:-${ARGOCD_APP_NAME#*_}}" . <<<"${PARAM_VALUES:-}"
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export HELM_CACHE_HOME=$work/cache HELM_CONFIG_HOME=$work/config HELM_DATA_HOME=$work/data

if [[ -e Chart.yaml ]]; then
    allow_only 'INJECT_[0-9]+|VALUES_FILES_[0-9]+|RELEASE_NAME|VALUES' "a chart takes the arrays inject and values-files, and the strings release-name and values"
    render_chart >"$work/original.yaml"
else
    allow_only 'INJECT_[0-9]+' "a kustomization takes only the array inject"
    kustomize build . >"$work/original.yaml"
fi

# After `-`, inject rejects an argument that names another input.
read_array inject PARAM_INJECT_
leasehold inject - "${items[@]}" <"$work/original.yaml"
