// The intended differences from the previous release, as the test prints them:
//
//     { reason: 'A sentence.', steps: { 'ivy: firn cluster ls': ['out.1.1: "-" -> "connected"'] } }

/** @type {import('./transcript.mjs').Change[]} */
export const CHANGES = [
  { reason: 'A doubtful base is no warning, because every deleted VM can leave one.', steps: {
    ['laptop: firn doctor --strict >report; code=$?; grep -Ev "^(ok| )" report >problems; echo $((code + $?)); ' +
      "awk '$2 !~ /^(time|disk|tasks)$/ { print $1, $2 }' problems | sort"]: ['out loses ["warn images"]'] } },
  { reason: "A guest's read by author includes the entries of that author's auxiliaries.", steps: {
    'oak: firn docs get reports status --author $atlas_author': ['out.0.0: "first" -> "second"'],
    'oak: firn docs export reports --author $atlas_author': ['out.0.value: "first" -> "second"'] } },
  { reason: 'Without the name, the command also deleted identical files.', steps: {
    'ivy: firn ls --why draft': ['out.1.2: "firn rm ed022e30cd" -> "firn rm ed022e30cd --name draft.bak"'] } },
];
