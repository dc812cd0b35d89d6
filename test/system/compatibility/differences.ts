/** The assertions of the last release that may fail against this build (docs/internals/testing.md#compatibility). */
import type { Difference } from './verdict.js'

export const differences: readonly Difference[] = [
  {
    file: 'test/cli/daemons/agent.test.ts',
    tests: { 'an agent that holds a change back says how to correct its template': [0] },
    corrected: 'A new file agent writes no file if its template has a wrong slash',
  },
  {
    file: 'test/system/process/exec.test.ts',
    tests: { 'a first start waits for the rest of its staged first values': [151] },
    corrected: 'A new replica gets its first values at once',
  },
  {
    file: 'test/cli/settings/plain-secrets.test.ts',
    tests: {
      'a file with an abbreviated password imports, and warns until that is sealed': [
        0, 212, 212, 224, 224, 224,
      ],
    },
    corrected: 'so did an `import` with no service to seal for',
  },
  {
    file: 'test/cli/sealing/shared-secrets.test.ts',
    tests: { 'more readers than a secret can name are refused beforehand': [0] },
    corrected: 'One secret can be sealed for [128 services]',
  },
  {
    file: 'test/cli/deployments/linked.test.ts',
    tests: {
      'a newer version replaces the one that waits, and an old job only on purpose': [
        142, 144, 146,
      ],
      'other products, variants and artifacts of the same commit wait side by side': [157],
      'a file replaces one to which the caller gave the same name': [183],
      'releases differ by namespace, and the next one follows an approved one': [226],
      '--all shows the commits, asks once, and signs nothing that came meanwhile': [297],
    },
    corrected: 'If nothing shows the order, both wait and approvers are warned',
  },
  {
    file: 'test/cli/help.test.ts',
    tests: { '`propose` groups all its options, the everyday ones first': [77] },
    notComparable: "It compares the headings of this build's help with the release's manual.",
  },
  {
    file: 'test/cli/program.test.ts',
    tests: { 'docs/reference/commands.md describes every command': [125] },
    notComparable: "It looks for this build's commands in the release's manual.",
  },
  {
    file: 'test/cli/program.test.ts',
    tests: { 'without a leader the next step is one that a person can take': [0] },
    notComparable: 'Its stand-in for the client lacks `notAfter`, which `approve` now calls first.',
  },
]
