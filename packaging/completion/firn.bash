# bash completion for firn; made by `firn completion bash`
_firn()
{
    local groups=' uploads images services docs kv config cluster remote user token publisher '
    # By blanks only: bash's own words end at the colons of a URL.
    local line=${COMP_LINE:0:COMP_POINT} cmd='' kind=commands i
    local cur prev options=' --url --node --json --quiet --help --version '
    local -a url=() words=() args=()
    read -ra words <<< "$line"
    [[ $line == *[[:space:]] ]] && words+=('')
    cur=${words[-1]} prev=${words[-2]}
    for ((i = 1; i < ${#words[@]} - 1; i++)); do
        case ${words[i]} in
            --url|--node) ((i + 2 < ${#words[@]})) &&
                url+=("${words[i]}" "${words[i + 1]}"); ((i++)) ;;
            --url=*|--node=*) url+=("${words[i]}") ;;
            -*) ;;
            *) if [[ -z $cmd ]]; then cmd=${words[i]}
               elif [[ $groups == *" $cmd "* ]]; then cmd+=" ${words[i]}"
               else args+=("${words[i]}"); fi ;;
        esac
    done
    case $cmd in
        send) kind=files; options=" --to --tag --force --wait --exclude --exclude-from --skip-unreadable --times --checksum --url --node --json --quiet --verbose --help " ;;
        get) kind=sources; options=" --output --peer --owner --local --base --tag --sequence --timeout --priority --max-rate --deadline --detach --force --delete --max-delete --exclude --exclude-from --dry-run --checksum --keep --url --node --json --quiet --verbose --help " ;;
        add) kind=files; options=" --name --force --wait --tag --exclude --exclude-from --skip-unreadable --times --mode --hash --mtime --file-name --folder --checksum --keyring --header --unpack --member --convert --detach --priority --max-rate --url --node --json --quiet --verbose --help " ;;
        rm) kind=things; options=" --force --url --node --json --quiet --verbose --help " ;;
        ls) kind=things; options=" --long --former --local --here --state --tag --why --url --node --json --quiet --verbose --help " ;;
        verify) kind=things; options=" --url --node --json --quiet --verbose --help " ;;
        providers) kind=things; options=" --timeout --owner --url --node --json --quiet --verbose --help " ;;
        prune) kind=nothing; options=" --dry-run --untagged --superseded --fold --url --node --json --quiet --verbose --help " ;;
        tag) kind=things; options=" --url --node --json --quiet --verbose --help " ;;
        tags) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        untag) kind=tags; options=" --url --node --json --quiet --verbose --help " ;;
        ticket) kind=things; options=" --named --endpoint --sequence --url --node --json --quiet --verbose --help " ;;
        shares) kind=nothing; options=" --revoke --url --node --json --quiet --verbose --help " ;;
        uploads) kind=uploads-commands; options=" --url --node --json --quiet --verbose --help " ;;
        uploads\ ls) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        uploads\ rm) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        images) kind=images-commands; options=" --url --node --json --quiet --verbose --help " ;;
        images\ add) kind=files; options=" --os --arch --description --label --copies --sign --unsigned --checksum --keyring --header --unpack --member --convert --detach --priority --max-rate --authfile --no-unpack --if-changed --owner --url --node --json --quiet --verbose --help " ;;
        images\ import) kind=nothing; options=" --os --arch --description --label --copies --sign --unsigned --checksum --keyring --header --unpack --member --convert --detach --priority --max-rate --authfile --no-unpack --if-changed --owner --url --node --json --quiet --verbose --help " ;;
        images\ ls) kind=images; options=" --os --arch --label --format --in-use --overlays --doubtful --refused --url --node --json --quiet --verbose --help " ;;
        images\ show) kind=images; options=" --url --node --json --quiet --verbose --help " ;;
        images\ get) kind=images; options=" --output --force --keep --detach --peer --priority --max-rate --timeout --url --node --json --quiet --verbose --help " ;;
        images\ url) kind=images; options=" --nbd --url --node --json --quiet --verbose --help " ;;
        images\ overlay) kind=images; options=" --nbd --http --token --token-file --temporary --register --unregister --url --node --json --quiet --verbose --help " ;;
        images\ commit) kind=files; options=" --os --arch --description --label --copies --sign --unsigned --url --node --json --quiet --verbose --help " ;;
        images\ promote) kind=images; options=" --from --sign --expires --unsigned --wait --preload --timeout --tolerate --allow-offline --url --node --json --quiet --verbose --help " ;;
        images\ rollout) kind=images; options=" --where --on --all --background --foreground --status --pause --resume --remove --wait --timeout --tolerate --allow-offline --url --node --json --quiet --verbose --help " ;;
        images\ history) kind=images; options=" --url --node --json --quiet --verbose --help " ;;
        images\ rollback) kind=images; options=" --from --sign --expires --unsigned --wait --preload --timeout --tolerate --allow-offline --url --node --json --quiet --verbose --help " ;;
        images\ sign) kind=images; options=" --sign --hash --url --node --json --quiet --verbose --help " ;;
        images\ copies) kind=images; options=" --where --spread --min --unused-after --url --node --json --quiet --verbose --help " ;;
        images\ prefetch) kind=images; options=" --on --all --priority --deadline --url --node --json --quiet --verbose --help " ;;
        images\ pin) kind=images; options=" --url --node --json --quiet --verbose --help " ;;
        images\ unpin) kind=images; options=" --url --node --json --quiet --verbose --help " ;;
        images\ rm) kind=images; options=" --hash --force --url --node --json --quiet --verbose --help " ;;
        images\ keep) kind=images; options=" --last --delete-unsigned --dry-run --url --node --json --quiet --verbose --help " ;;
        mount) kind=files; options=" --layout --owner --group --allow-other --timeout --url --node --json --quiet --verbose --help " ;;
        transfers) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        watch) kind=transfers; options=" --url --node --json --quiet --verbose --help " ;;
        cancel) kind=transfers; options=" --url --node --json --quiet --verbose --help " ;;
        pause) kind=transfers; options=" --url --node --json --quiet --verbose --help " ;;
        resume) kind=transfers; options=" --url --node --json --quiet --verbose --help " ;;
        priority) kind=transfers; options=" --url --node --json --quiet --verbose --help " ;;
        limits) kind=nothing; options=" --upload --download --priority --peer-upload --peer-download --exempt-local --slow-mode --slow-upload --slow-download --url --node --json --quiet --verbose --help " ;;
        schedule) kind=nothing; options=" --days --upload --download --remove --url --node --json --quiet --verbose --help " ;;
        status) kind=nothing; options=" --all --ready --url --node --json --quiet --verbose --help " ;;
        peers) kind=nothing; options=" --state --sort --url --node --json --quiet --verbose --help " ;;
        peer) kind=peers; options=" --url --node --json --quiet --verbose --help " ;;
        connect) kind=peers; options=" --timeout --url --node --json --quiet --verbose --help " ;;
        disconnect) kind=peers; options=" --url --node --json --quiet --verbose --help " ;;
        ban) kind=peers; options=" --url --node --json --quiet --verbose --help " ;;
        unban) kind=peers; options=" --url --node --json --quiet --verbose --help " ;;
        ping) kind=peers; options=" --count --size --timeout --bandwidth --url --node --json --quiet --verbose --help " ;;
        discovery) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        topology) kind=nothing; options=" --dot --url --node --json --quiet --verbose --help " ;;
        services) kind=services-commands; options=" --url --node --json --quiet --verbose --help " ;;
        services\ ls) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        services\ register) kind=nothing; options=" --ttl --url --node --json --quiet --verbose --help " ;;
        services\ show) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        services\ rm) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        services\ call) kind=nothing; options=" --method --data --file --type --header --timeout --url --node --json --quiet --verbose --help " ;;
        docs) kind=docs-commands; options=" --url --node --json --quiet --verbose --help " ;;
        docs\ new) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        docs\ ls) kind=doc-keys; options=" --author --escaped --url --node --json --quiet --verbose --help " ;;
        docs\ set) kind=doc-keys; options=" --prefix --all --author --escaped --url --node --json --quiet --verbose --help " ;;
        docs\ get) kind=doc-keys; options=" --output --timeout --author --escaped --url --node --json --quiet --verbose --help " ;;
        docs\ rm) kind=doc-keys; options=" --prefix --all --forget --author --escaped --url --node --json --quiet --verbose --help " ;;
        docs\ watch) kind=doc-keys; options=" --since --escaped --url --node --json --quiet --verbose --help " ;;
        docs\ share) kind=docs; options=" --write --format --url --node --json --quiet --verbose --help " ;;
        docs\ join) kind=nothing; options=" --detach --url --node --json --quiet --verbose --help " ;;
        docs\ sync) kind=docs; options=" --stats --url --node --json --quiet --verbose --help " ;;
        docs\ policy) kind=docs; options=" --except --except-key --escaped --url --node --json --quiet --verbose --help " ;;
        docs\ export) kind=doc-keys; options=" --output --timeout --author --escaped --url --node --json --quiet --verbose --help " ;;
        docs\ import) kind=docs; options=" --prefix --all --author --url --node --json --quiet --verbose --help " ;;
        docs\ authors) kind=nothing; options=" --new --url --node --json --quiet --verbose --help " ;;
        kv) kind=kv-commands; options=" --url --node --json --quiet --verbose --help " ;;
        kv\ get) kind=nothing; options=" --local --url --node --json --quiet --verbose --help " ;;
        kv\ set) kind=nothing; options=" --ttl --new --revision --url --node --json --quiet --verbose --help " ;;
        kv\ rm) kind=nothing; options=" --revision --prefix --all --url --node --json --quiet --verbose --help " ;;
        kv\ txn) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        kv\ ls) kind=nothing; options=" --local --url --node --json --quiet --verbose --help " ;;
        kv\ watch) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        kv\ lock) kind=nothing; options=" --ttl --timeout --url --node --json --quiet --verbose --help " ;;
        publish) kind=files; options=" --message --exclude --exclude-from --links --checksum --sign --expires --unsigned --if-revision --stages --settle --wait --timeout --tolerate --allow-offline --status --history --rollback --pause --resume --list --delete --force --forget --url --node --json --quiet --verbose --help " ;;
        follow) kind=files; options=" --check --exec --health --health-grace --timeout --once --in-place --links --publisher --force --url --node --json --quiet --verbose --help " ;;
        config) kind=config-commands; options=" --url --node --json --quiet --verbose --help " ;;
        config\ ls) kind=nothing; options=" --defaults --shared --url --node --json --quiet --verbose --help " ;;
        config\ set) kind=nothing; options=" --all --label --url --node --json --quiet --verbose --help " ;;
        config\ rm) kind=nothing; options=" --all --label --url --node --json --quiet --verbose --help " ;;
        cluster) kind=cluster-commands; options=" --url --node --json --quiet --verbose --help " ;;
        cluster\ new) kind=nothing; options=" --if-needed --reusable --ephemeral --consumer --replace --expires --address --url --node --json --quiet --verbose --help " ;;
        cluster\ join) kind=nothing; options=" --address --code-file --new-identity --url --node --json --quiet --verbose --help " ;;
        cluster\ invite) kind=nothing; options=" --reusable --ephemeral --consumer --replace --expires --address --url --node --json --quiet --verbose --help " ;;
        cluster\ prepare) kind=files; options=" --name --address --expires --ephemeral --consumer --replace --url --node --json --quiet --verbose --help " ;;
        cluster\ ls) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        cluster\ drain) kind=nothing; options=" --no-wait --status --undo --url --node --json --quiet --verbose --help " ;;
        cluster\ remove) kind=nothing; options=" --drain --keep-invitations --yes --url --node --json --quiet --verbose --help " ;;
        cluster\ label) kind=nodes; options=" --reset --url --node --json --quiet --verbose --help " ;;
        cluster\ demote) kind=nothing; options=" --yes --url --node --json --quiet --verbose --help " ;;
        cluster\ codes) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        cluster\ withdraw) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        cluster\ recover) kind=nothing; options=" --yes --force --url --node --json --quiet --verbose --help " ;;
        cluster\ leave) kind=nothing; options=" --stay-closed --yes --url --node --json --quiet --verbose --help " ;;
        access) kind=nothing; options=" --withdraw --url --node --json --quiet --verbose --help " ;;
        dashboard) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        remote) kind=remote-commands; options=" --url --node --json --quiet --verbose --help " ;;
        remote\ enable) kind=nothing; options=" --listen --cluster --url --node --json --quiet --verbose --help " ;;
        remote\ status) kind=nothing; options=" --cluster --url --node --json --quiet --verbose --help " ;;
        remote\ disable) kind=nothing; options=" --cluster --url --node --json --quiet --verbose --help " ;;
        login) kind=nothing; options=" --user --fingerprint --default --local-user --url --node --json --quiet --verbose --help " ;;
        logout) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        use) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        passwd) kind=nothing; options=" --role --rule --cluster --url --node --json --quiet --verbose --help " ;;
        user) kind=user-commands; options=" --url --node --json --quiet --verbose --help " ;;
        user\ ls) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        user\ rm) kind=nothing; options=" --revoke --yes --url --node --json --quiet --verbose --help " ;;
        token) kind=token-commands; options=" --url --node --json --quiet --verbose --help " ;;
        token\ new) kind=nothing; options=" --scope --rule --days --cluster --if-needed --url --node --json --quiet --verbose --help " ;;
        token\ ls) kind=nothing; options=" --cluster --url --node --json --quiet --verbose --help " ;;
        token\ renew) kind=nothing; options=" --days --url --node --json --quiet --verbose --help " ;;
        token\ rm) kind=nothing; options=" --cluster --url --node --json --quiet --verbose --help " ;;
        publisher) kind=publisher-commands; options=" --url --node --json --quiet --verbose --help " ;;
        publisher\ new) kind=files; options=" --if-needed --url --node --json --quiet --verbose --help " ;;
        publisher\ ls) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        publisher\ refusals) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        node) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        version) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        nodes) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        doctor) kind=nothing; options=" --data-dir --strict --url --node --json --quiet --verbose --help " ;;
        diag) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        logs) kind=nothing; options=" --all --follow --level --lines --url --node --json --quiet --verbose --help " ;;
        events) kind=nothing; options=" --types --since --url --node --json --quiet --verbose --help " ;;
        audit) kind=nothing; options=" --follow --lines --since --name --from --target --refused --url --node --json --quiet --verbose --help " ;;
        backup) kind=files; options=" --data-dir --url --node --json --quiet --verbose --help " ;;
        restore) kind=files; options=" --data-dir --force --url --node --json --quiet --verbose --help " ;;
        demo) kind=nothing; options=" --url --node --json --quiet --verbose --help " ;;
        help) kind=commands; options=" --all --url --node --json --quiet --verbose --help " ;;
        completion) kind=shells; options=" --url --node --json --quiet --verbose --help " ;;
    esac
    case $cmd:$prev in
        send:--to) kind=nodes ;;
        send:--tag|send:-t) kind=tags ;;
        send:--exclude) kind=files ;;
        send:--exclude-from) kind=files ;;
        get:--output|get:-o) kind=files ;;
        get:--peer|get:-p) kind=nothing ;;
        get:--owner) kind=nodes ;;
        get:--base|get:-b) kind=things ;;
        get:--tag|get:-t) kind=tags ;;
        get:--timeout) kind=nothing ;;
        get:--priority) kind=nothing ;;
        get:--max-rate) kind=nothing ;;
        get:--deadline) kind=nothing ;;
        get:--max-delete) kind=nothing ;;
        get:--exclude) kind=files ;;
        get:--exclude-from) kind=files ;;
        add:--name) kind=nothing ;;
        add:--tag|add:-t) kind=tags ;;
        add:--exclude) kind=files ;;
        add:--exclude-from) kind=files ;;
        add:--mode) kind=nothing ;;
        add:--hash) kind=nothing ;;
        add:--mtime) kind=nothing ;;
        add:--file-name) kind=nothing ;;
        add:--checksum) kind=files ;;
        add:--keyring) kind=files ;;
        add:--header) kind=nothing ;;
        add:--member) kind=nothing ;;
        add:--convert) kind=nothing ;;
        add:--priority) kind=nothing ;;
        add:--max-rate) kind=nothing ;;
        ls:--state|ls:-s) kind=nothing ;;
        ls:--tag|ls:-t) kind=tags ;;
        ls:--why) kind=things ;;
        providers:--timeout) kind=nothing ;;
        providers:--owner) kind=nodes ;;
        shares:--revoke) kind=things ;;
        images\ add:--os) kind=nothing ;;
        images\ add:--arch) kind=nothing ;;
        images\ add:--description) kind=nothing ;;
        images\ add:--label|images\ add:-l) kind=nothing ;;
        images\ add:--copies) kind=nothing ;;
        images\ add:--sign) kind=files ;;
        images\ add:--checksum) kind=nothing ;;
        images\ add:--keyring) kind=files ;;
        images\ add:--header) kind=nothing ;;
        images\ add:--member) kind=nothing ;;
        images\ add:--convert) kind=nothing ;;
        images\ add:--priority) kind=nothing ;;
        images\ add:--max-rate) kind=nothing ;;
        images\ add:--authfile) kind=files ;;
        images\ add:--owner) kind=nodes ;;
        images\ import:--os) kind=nothing ;;
        images\ import:--arch) kind=nothing ;;
        images\ import:--description) kind=nothing ;;
        images\ import:--label|images\ import:-l) kind=nothing ;;
        images\ import:--copies) kind=nothing ;;
        images\ import:--sign) kind=files ;;
        images\ import:--checksum) kind=nothing ;;
        images\ import:--keyring) kind=files ;;
        images\ import:--header) kind=nothing ;;
        images\ import:--member) kind=nothing ;;
        images\ import:--convert) kind=nothing ;;
        images\ import:--priority) kind=nothing ;;
        images\ import:--max-rate) kind=nothing ;;
        images\ import:--authfile) kind=files ;;
        images\ import:--owner) kind=nodes ;;
        images\ ls:--os) kind=nothing ;;
        images\ ls:--arch) kind=nothing ;;
        images\ ls:--label|images\ ls:-l) kind=nothing ;;
        images\ ls:--format) kind=nothing ;;
        images\ get:--output|images\ get:-o) kind=files ;;
        images\ get:--peer|images\ get:-p) kind=nothing ;;
        images\ get:--priority) kind=nothing ;;
        images\ get:--max-rate) kind=nothing ;;
        images\ get:--timeout) kind=nothing ;;
        images\ overlay:--token) kind=nothing ;;
        images\ overlay:--token-file) kind=files ;;
        images\ commit:--os) kind=nothing ;;
        images\ commit:--arch) kind=nothing ;;
        images\ commit:--description) kind=nothing ;;
        images\ commit:--label|images\ commit:-l) kind=nothing ;;
        images\ commit:--copies) kind=nothing ;;
        images\ commit:--sign) kind=files ;;
        images\ promote:--from) kind=nothing ;;
        images\ promote:--sign) kind=files ;;
        images\ promote:--expires) kind=nothing ;;
        images\ promote:--timeout) kind=nothing ;;
        images\ promote:--tolerate) kind=nothing ;;
        images\ rollout:--where) kind=nothing ;;
        images\ rollout:--on) kind=nodes ;;
        images\ rollout:--timeout) kind=nothing ;;
        images\ rollout:--tolerate) kind=nothing ;;
        images\ rollback:--from) kind=nothing ;;
        images\ rollback:--sign) kind=files ;;
        images\ rollback:--expires) kind=nothing ;;
        images\ rollback:--timeout) kind=nothing ;;
        images\ rollback:--tolerate) kind=nothing ;;
        images\ sign:--sign) kind=files ;;
        images\ sign:--hash) kind=nothing ;;
        images\ copies:--where) kind=nothing ;;
        images\ copies:--spread) kind=nothing ;;
        images\ copies:--min) kind=nothing ;;
        images\ copies:--unused-after) kind=nothing ;;
        images\ prefetch:--on) kind=nodes ;;
        images\ prefetch:--priority) kind=nothing ;;
        images\ prefetch:--deadline) kind=nothing ;;
        images\ rm:--hash) kind=nothing ;;
        images\ keep:--last) kind=nothing ;;
        mount:--layout) kind=nothing ;;
        mount:--owner) kind=nothing ;;
        mount:--group) kind=nothing ;;
        mount:--timeout) kind=nothing ;;
        limits:--upload) kind=nothing ;;
        limits:--download) kind=nothing ;;
        limits:--priority) kind=nothing ;;
        limits:--peer-upload) kind=nothing ;;
        limits:--peer-download) kind=nothing ;;
        limits:--exempt-local) kind=nothing ;;
        limits:--slow-mode) kind=nothing ;;
        limits:--slow-upload) kind=nothing ;;
        limits:--slow-download) kind=nothing ;;
        schedule:--days) kind=nothing ;;
        schedule:--upload) kind=nothing ;;
        schedule:--download) kind=nothing ;;
        schedule:--remove) kind=nothing ;;
        peers:--state|peers:-s) kind=peer-states ;;
        peers:--sort) kind=peer-orders ;;
        connect:--timeout) kind=nothing ;;
        ping:--count|ping:-c) kind=nothing ;;
        ping:--size|ping:-s) kind=nothing ;;
        ping:--timeout) kind=nothing ;;
        services\ register:--ttl) kind=nothing ;;
        services\ call:--method|services\ call:-X) kind=nothing ;;
        services\ call:--data|services\ call:-d) kind=nothing ;;
        services\ call:--file) kind=files ;;
        services\ call:--type) kind=nothing ;;
        services\ call:--header|services\ call:-H) kind=nothing ;;
        services\ call:--timeout) kind=nothing ;;
        docs\ ls:--author|docs\ ls:-a) kind=nothing ;;
        docs\ set:--author|docs\ set:-a) kind=nothing ;;
        docs\ get:--output|docs\ get:-o) kind=files ;;
        docs\ get:--timeout) kind=nothing ;;
        docs\ get:--author|docs\ get:-a) kind=nothing ;;
        docs\ rm:--author|docs\ rm:-a) kind=nothing ;;
        docs\ watch:--since) kind=nothing ;;
        docs\ share:--format) kind=nothing ;;
        docs\ policy:--except) kind=nothing ;;
        docs\ policy:--except-key) kind=nothing ;;
        docs\ export:--output|docs\ export:-o) kind=files ;;
        docs\ export:--timeout) kind=nothing ;;
        docs\ export:--author|docs\ export:-a) kind=nothing ;;
        docs\ import:--author|docs\ import:-a) kind=nothing ;;
        kv\ set:--ttl) kind=nothing ;;
        kv\ set:--revision) kind=nothing ;;
        kv\ rm:--revision) kind=nothing ;;
        kv\ lock:--ttl) kind=nothing ;;
        kv\ lock:--timeout) kind=nothing ;;
        publish:--message|publish:-m) kind=nothing ;;
        publish:--exclude) kind=files ;;
        publish:--exclude-from) kind=files ;;
        publish:--sign) kind=files ;;
        publish:--expires) kind=nothing ;;
        publish:--if-revision) kind=nothing ;;
        publish:--stages) kind=nothing ;;
        publish:--settle) kind=nothing ;;
        publish:--timeout) kind=nothing ;;
        publish:--tolerate) kind=nothing ;;
        follow:--check) kind=nothing ;;
        follow:--exec) kind=nothing ;;
        follow:--health) kind=nothing ;;
        follow:--health-grace) kind=nothing ;;
        follow:--timeout) kind=nothing ;;
        follow:--publisher) kind=files ;;
        config\ set:--label) kind=nothing ;;
        config\ rm:--label) kind=nothing ;;
        cluster\ new:--expires) kind=nothing ;;
        cluster\ new:--address) kind=nothing ;;
        cluster\ join:--address) kind=nothing ;;
        cluster\ join:--code-file) kind=files ;;
        cluster\ invite:--expires) kind=nothing ;;
        cluster\ invite:--address) kind=nothing ;;
        cluster\ prepare:--name) kind=nothing ;;
        cluster\ prepare:--address) kind=nothing ;;
        cluster\ prepare:--expires) kind=nothing ;;
        access:--withdraw) kind=nothing ;;
        remote\ enable:--listen) kind=nothing ;;
        login:--user|login:-u) kind=nothing ;;
        login:--fingerprint) kind=nothing ;;
        passwd:--role) kind=nothing ;;
        passwd:--rule) kind=nothing ;;
        token\ new:--scope) kind=nothing ;;
        token\ new:--rule) kind=nothing ;;
        token\ new:--days) kind=nothing ;;
        token\ renew:--days) kind=nothing ;;
        doctor:--data-dir) kind=files ;;
        logs:--level|logs:-l) kind=nothing ;;
        logs:--lines|logs:-n) kind=nothing ;;
        events:--types) kind=event-types ;;
        events:--since) kind=nothing ;;
        audit:--lines|audit:-n) kind=nothing ;;
        audit:--since) kind=nothing ;;
        audit:--name) kind=nothing ;;
        audit:--from) kind=nothing ;;
        audit:--target) kind=nothing ;;
        backup:--data-dir) kind=files ;;
        restore:--data-dir) kind=files ;;
        *:--url) kind=nothing ;;
        *:--node) kind=nodes ;;
    esac
    COMPREPLY=()
    if [[ $cur == -* && $prev != -- ]]; then
        mapfile -t COMPREPLY < <(compgen -W "$options" -- "$cur")
        return
    fi
    case $kind in
        nothing) ;;
        files)
            compopt -o filenames 2> /dev/null
            mapfile -t COMPREPLY < <(compgen -f -- "$cur") ;;
        commands) line='send get add rm ls verify providers prune tag tags untag ticket shares uploads images mount transfers watch cancel pause resume priority limits schedule status peers peer connect disconnect ban unban ping discovery topology services docs kv publish follow config cluster access dashboard remote login logout use passwd user token publisher node version nodes doctor diag logs events audit backup restore demo help completion'
            mapfile -t COMPREPLY < <(compgen -W "$line" -- "$cur") ;;
        shells)
            mapfile -t COMPREPLY < <(compgen -W 'bash zsh fish' -- "$cur") ;;
        *)
            line=$(firn "${url[@]}" __complete "$kind" "${args[@]}" "$cur" 2> /dev/null)
            mapfile -t COMPREPLY < <(compgen -W "$line" -- "$cur") ;;
    esac
    # Readline replaces only what is behind the last colon.
    if [[ $cur == *:* && $COMP_WORDBREAKS == *:* ]]; then
        COMPREPLY=("${COMPREPLY[@]#"${cur%:*}:"}")
    fi
}
complete -F _firn firn
