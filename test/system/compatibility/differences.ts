/** The assertions of the last release that may fail against this build (docs/internals/testing.md#compatibility). */
import type { Difference } from './verdict.js'

export const differences: readonly Difference[] = [
  {
    file: 'test/cli/changes/advice.test.ts',
    tests: {
      'inbox: a stage lacks reports': [0],
    },
    notComparable:
      'A repair first describes a service, which takes two more commands than in the release.',
  },
  {
    file: 'test/cli/changes/late-rollback.test.ts',
    tests: {
      'a new secret survives a rollback, or gives it up': [0, 32, 32, 32, 136],
    },
    corrected: 'has no pre-approved rollback',
  },
  {
    file: 'test/cli/changes/majority-read.test.ts',
    tests: {
      'without a majority, a dispute stops it, and silence gives a warning': [63],
    },
    corrected: "unless a majority of the nodes confirms the services' keys",
  },
  {
    file: 'test/cli/changes/redact.test.ts',
    tests: {
      "an edge's new folder is private, and an older one gets a warning": [174, 174, 175],
    },
    corrected: 'Other users of the machine lose their access to the data folder',
  },
  {
    file: 'test/cli/changes/risk-before-signing.test.ts',
    tests: {
      'nodes that are older, or cannot say, keep nobody from proposing': [0, 136, 140],
    },
    corrected: 'Programs older than 0.6 are no longer served.',
  },
  {
    file: 'test/cli/changes/rollback.test.ts',
    tests: {
      '--propose makes a change that does the same': [138],
    },
    corrected: 'The usual title of a proposed rollback is `Roll back change ID`',
  },
  {
    file: 'test/cli/changes/shown-fields.test.ts',
    tests: {
      'a proposal': [70],
    },
    notComparable:
      'It demands an example for each field of an internal type, which has gained fields.',
  },
  {
    file: 'test/cli/deployments/build-order.test.ts',
    tests: {
      'a revert is newer, and a rewritten history has no order': [239],
    },
    notComparable:
      'It looks for a warning for people. The gate now stops an older build, and leaves doubts to the review.',
  },
  {
    file: 'test/cli/deployments/build-order.test.ts',
    tests: {
      'a shallow clone proves its parent, and no more': [0, 244, 245],
      'a clone proves what is too far back to be signed': [251, 253],
    },
    corrected: 'may run `git fetch` to tell',
  },
  // In a private cluster both jobs derive one id, so the older proposal is refused and need not be withdrawn.
  {
    file: 'test/cli/deployments/build-order.test.ts',
    tests: {
      'an older job that proposes at the same moment gives way': [271],
    },
    corrected: '`init` creates a [private cluster',
  },
  {
    file: 'test/cli/deployments/gate-people.test.ts',
    tests: {
      'where that does not hold, the approvers read it': [0],
    },
    corrected: 'is too low for gets `FEATURE_LEVEL`',
  },
  {
    file: 'test/cli/deployments/gate-release.test.ts',
    tests: {
      'an older digest passes, and is told of a newer version of itself': [0, 261],
    },
    corrected: '`gate` exits with 19 for an [older build]',
  },
  {
    file: 'test/cli/deployments/gate-release.test.ts',
    tests: {
      'a release with an abbreviated password is proposed with a warning': [0, 358],
    },
    corrected: 'refuses a new password in plain text',
  },
  {
    file: 'test/cli/deployments/hotfix.test.ts',
    tests: {
      'the gate and the list agree on what a hotfix has overtaken': [360],
      'the gate and the list agree on what an ordinary change has overtaken': [360],
      'a file without a name warns at each step towards going back': [414],
    },
    notComparable:
      'It looks for a warning for people. The gate now stops an older build, and leaves doubts to the review.',
  },
  {
    file: 'test/cli/deployments/hotfix.test.ts',
    tests: {
      'an overtaken version does not hide the warning of a newer one': [0, 379],
      'a version that is newer than the hotfix is not overtaken': [0],
    },
    corrected: '`gate` exits with 19 for an [older build]',
  },
  {
    file: 'test/cli/deployments/linked.test.ts',
    tests: {
      'an old job fails once a newer version has reached both targets': [0, 399],
      'an old job fails once a newer version has reached production': [0, 399],
    },
    corrected: '`gate` exits with 19 for an [older build]',
  },
  {
    file: 'test/cli/help.test.ts',
    tests: {
      '`propose` groups all its options, the everyday ones first': [77],
    },
    notComparable: "It compares this build's help with the manual of the release.",
  },
  {
    file: 'test/cli/init/default-rollouts.test.ts',
    tests: {
      'with stages': [82],
      without: [87],
    },
    corrected: '`init` creates a [private cluster with stages and automatic rollback]',
  },
  {
    file: 'test/cli/init/default-rollouts.test.ts',
    tests: {
      '--stages requires stages, and makes the key with which units report': [137],
      'three people can push and ratify an emergency: init --example --stages': [0],
      'three people can push and ratify an emergency: init --person alice.key-request.json --person bob.key-request.json --person carol.key-request.json --stages':
        [0],
    },
    corrected: 'A change that no service reads skips the [stages]',
  },
  {
    file: 'test/cli/init/init.test.ts',
    tests: {
      'genesis is the example, and passes its own judgement': [76, 76],
    },
    corrected: 'programs of 0.6 refuse the genesis of a new cluster',
  },
  {
    file: 'test/cli/init/invite.test.ts',
    tests: {
      'at a terminal, the founder removes a thief who took a name first': [146],
    },
    corrected: 'New private keys go into the `.gitignore` of their folder.',
  },
  {
    file: 'test/cli/init/usual-genesis.test.ts',
    tests: {
      'founders see that a pipeline may need one human, and can decline that': [55],
      'the summary promises hotfixes only if genesis has their rule': [63],
    },
    notComparable:
      'It has an internal function sum up a genesis that only an older `init` made. That is now shown whole.',
  },
  {
    file: 'test/cli/nodes/node.test.ts',
    tests: {
      'node remove, and the tidying up after it': [0, 0, 128],
    },
    corrected: 'Let a script approve each one that they print.',
  },
  {
    file: 'test/cli/people/key-folders.test.ts',
    tests: {
      'the key of an edge is not said to propose what it likes': [0],
    },
    corrected: 'It therefore leaves no entry in the audit log, and its error has no `logIndex`.',
  },
  {
    file: 'test/cli/people/security-key.test.ts',
    tests: {
      'below feature level 10 the refusal names the level': [0],
    },
    corrected: 'is too low for gets `FEATURE_LEVEL`',
  },
  {
    file: 'test/cli/policies/round-trip.test.ts',
    tests: {
      'a file that would undo a later change, or add a twin, gets a warning': [0],
    },
    corrected: 'gets `EDIT_CONFLICT` if the policy has changed since',
  },
  {
    file: 'test/cli/policies/schema.test.ts',
    tests: {
      'a cluster below level 12 is named as the obstacle': [0, 140],
    },
    corrected: 'is too low for gets `FEATURE_LEVEL`',
  },
  {
    file: 'test/cli/policies/schema.test.ts',
    tests: {
      'schema check and drift name the values that they may not read': [0, 241],
    },
    corrected: '`get --format`, `drift` and `propose --delete PREFIX/` exit with 5',
  },
  {
    file: 'test/cli/policies/ticket-remarks.test.ts',
    tests: {
      'https://git.example/acme/ at level 13': [26],
    },
    notComparable: 'It looks for a remark for people about an older feature level.',
  },
  {
    file: 'test/cli/present/one-screen.test.ts',
    tests: {
      'one value with a reason, stages, a finding and a warning': [95, 95, 95],
    },
    corrected: 'A change that no service reads skips the [stages]',
  },
  {
    file: 'test/cli/program.test.ts',
    tests: {
      'docs/reference/commands.md describes every command': [125],
    },
    notComparable: "It compares this build's help with the manual of the release.",
  },
  {
    file: 'test/cli/saved-elsewhere.test.ts',
    tests: {
      'a secret is the text that one sees, or the very bytes': [115],
    },
    notComparable: 'It calls an internal function that is gone.',
  },
  {
    file: 'test/cli/sealing/rotation-hint.test.ts',
    tests: {
      'the author learns before signing what becomes of the old value': [31],
    },
    corrected: 'has no pre-approved rollback',
  },
  {
    file: 'test/cli/sealing/secret-types.test.ts',
    tests: {
      'a script may make it a text, and its author is warned': [0, 61, 61],
      'a revision or a copy keeps the type of a list that is not active yet': [0],
    },
    corrected: 'list or mapping does not become a text',
  },
  {
    file: 'test/cli/settings/added-settings.test.ts',
    tests: {
      'where older readers can follow, the second author is warned, and a copy keeps both': [
        0, 166, 166,
      ],
    },
    corrected: 'works alike in every cluster',
  },
  {
    file: 'test/cli/settings/beside-secrets.test.ts',
    tests: {
      'a pipeline adds an item beside secrets that it cannot compare': [244],
    },
    corrected: 'fails on a secret that it cannot compare',
  },
  {
    file: 'test/cli/settings/edited-secrets.test.ts',
    tests: {
      'a pipeline recognises its secrets by its key alone': [0, 0, 35, 37],
    },
    corrected: 'has no pre-approved rollback',
  },
  {
    file: 'test/cli/settings/import-size.test.ts',
    tests: {
      'a change holds as much as it may, and not more': [71, 75, 76, 77, 78, 79, 80, 81],
    },
    notComparable: 'It calls an internal function, which no longer takes a feature level.',
  },
  {
    file: 'test/cli/settings/import-size.test.ts',
    tests: {
      'an older level splits only what does not fit, and says so first': [0],
    },
    corrected: 'is too low for gets `FEATURE_LEVEL`',
  },
  {
    file: 'test/cli/settings/layouts.test.ts',
    tests: {
      'import names what stays without --prune, and what a shell reads differently': [0, 265],
    },
    corrected: 'that a shell would expand',
  },
  {
    file: 'test/cli/settings/older-cluster.test.ts',
    tests: {
      'TOML, .cnf and .cfg files of a folder stay left out': [0, 0, 48, 54, 55],
      'an empty section is stored only with --format ini': [0, 65, 66, 67],
      'a lost order is a warning that names --keep-order, and no drift': [0, 0, 73, 74, 75, 77],
      'below level 15, a layout over a narrower rule is left out, with a warning': [35],
      'below level 15, marks have the form that older readers follow': [97],
    },
    corrected: 'works alike in every cluster',
  },
  {
    file: 'test/cli/settings/pull-request.test.ts',
    tests: {
      'a forge that fails loses no change, and the next run shows it': [0, 230, 231],
    },
    corrected: 'fails if the git host does not say whether its event is the latest',
  },
  {
    file: 'test/cli/settings/pull-request.test.ts',
    tests: {
      'the comment names a secret that the job leaves out': [0, 0, 316, 317, 319],
    },
    corrected: 'fails on a secret that it cannot compare',
  },
  {
    file: 'test/cli/settings/pull.test.ts',
    tests: {
      "a shell reads a pulled file as it reads the colleague's": [24],
      'a line keeps its meaning for a shell or for Python, or pull stops': [24],
      "a colleague's calculation never becomes a text, and a text stays one": [24],
      'a reference from another file does not come before its line': [24],
    },
    corrected: 'that a shell would expand',
  },
  {
    file: 'test/cli/settings/secrets-in-lists.test.ts',
    tests: {
      'where older readers may follow, only its author splits a list': [242],
    },
    corrected: 'works alike in every cluster',
  },
  {
    file: 'test/cli/settings/unattended-import.test.ts',
    tests: {
      "a pipeline imports a plain edit beside a person's secret": [33],
      'in an older cluster, a script passes over a secret until it is edited': [66],
      'approvers learn of a secret that is left out, and a known edit never is': [91],
    },
    corrected: 'fails on a secret that it cannot compare',
  },
  {
    file: 'test/cli/settings/unattended-import.test.ts',
    tests: {
      'a job that prunes fails on a layout that it may not write': [0, 163, 163, 163],
    },
    corrected: 'works alike in every cluster',
  },
  {
    file: 'test/cli/standing/flags.test.ts',
    tests: {
      'steps and a kill switch are approved once, and used by one word': [0, 46, 46],
      'steps never bring back rules that were changed after their approval': [0, 0, 154, 156],
      'a restricted flag gets a kill switch, and no steps that would show its rules': [
        0, 0, 243, 243,
      ],
      'a kill switch skips the stages that the steps go through': [0],
      'a flag with texts is found again after its kill switch': [0],
      'the end of a temporary change does not bring its rules back later': [0],
      'a flag that was imported as a folder takes the same words': [0],
    },
    corrected: 'A step names a share and holds no copy of its flag',
  },
  {
    file: 'test/cli/standing/flags.test.ts',
    tests: {
      'a boolean gets steps, and elsewhere a percentage stays a text': [23],
    },
    corrected: '`--set FLAG=50%` is refused under `flags/` if no flag is there',
  },
  {
    file: 'test/cli/standing/flags.test.ts',
    tests: {
      'a malformed flag is refused before anybody signs': [0, 223],
    },
    corrected: "another product's flag is refused under `flags/`",
  },
  {
    file: 'test/cli/start-up.test.ts',
    tests: {
      'help, version and completion load the command line alone': [56, 56, 56],
    },
    notComparable: 'It lists the packages inside the bundle.',
  },
  {
    file: 'test/cli/values/get-all.test.ts',
    tests: {
      'what the caller may not read is named': [0, 0, 66],
    },
    corrected: '`get --format`, `drift` and `propose --delete PREFIX/` exit with 5',
  },
  {
    file: 'test/cli/values/history.test.ts',
    tests: {
      'history goes by the time of effect, with an older node': [
        0, 0, 87, 87, 87, 87, 87, 87, 88, 89, 90,
      ],
    },
    corrected: 'Programs older than 0.6 are no longer served.',
  },
  {
    file: 'test/daemons/file-agent/file-agent.test.ts',
    tests: {
      'run: [./missing]': [548, 549],
      "run: ['false']": [548, 549],
      "run: ['true'], copy: [missing]": [548, 549],
      'a check that does not work here keeps no files from the service': [0],
    },
    corrected: 'installs nothing that its `check` has not passed',
  },
  {
    file: 'test/daemons/file-agent/file-agent.test.ts',
    tests: {
      'a file that would become empty is reported, and a warning comes once': [687],
    },
    corrected: '`{{ if }}` is false for `0`, an empty value, `false` and `off`.',
  },
  {
    file: 'test/system/process/example-service.test.ts',
    tests: {
      'a cluster from before trials starts without the service': [35],
    },
    corrected: '`init --feature-level` is gone',
  },
  {
    file: 'test/system/process/exec.test.ts',
    tests: {
      'a prefix without values is named, and the program starts': [0, 334],
    },
    corrected: 'fails if a prefix on its command line has no values',
  },
  {
    file: 'test/system/process/exec.test.ts',
    tests: {
      'a key file that is missing is named': [0],
    },
    corrected: 'A `--key` file that does not exist is an error.',
  },
]
