/** The assertions of the last release that may fail against this build (docs/internals/testing.md#compatibility). */
import type { Difference } from './verdict.js'

export const differences: readonly Difference[] = [
  {
    file: 'test/cli/changes/required-plans.test.ts',
    tests: {
      'environments are compared, and values are promoted': [0],
      'a change is promoted with its deletions and its reason, and nothing else': [40],
    },
    corrected: '`propose --promote` no longer copies half of a change in silence.',
  },
  {
    file: 'test/cli/changes/rewrite.test.ts',
    tests: { 'a promotion is split by readers, with /prod/shop/deals/** restricted': [59] },
    corrected: '`propose --promote` no longer copies half of a change in silence.',
  },
  {
    file: 'test/cli/settings/three-way.test.ts',
    tests: {
      'pull leaves out what another file has, and what is deeper than --levels': [0, 0, 156, 159],
    },
    corrected: '`pull` no longer adds or removes a setting unasked',
  },
  {
    file: 'test/cli/settings/two-copies.test.ts',
    tests: { '': [320] },
    corrected: '`pull` no longer adds or removes a setting unasked',
  },
  {
    file: 'test/cli/settings/two-copies.test.ts',
    tests: { '': [320, 320, 320] },
    corrected: 'It proposes the difference, or fails.',
  },
  {
    file: 'test/system/process/service-lifecycle.test.ts',
    tests: {
      'the parts are one row of the inbox, and are withdrawn together': [23],
      'one approval from each person renames it, and the old unit runs on': [23],
      'one approval from each person retires it': [23],
    },
    corrected:
      "`services rename` no longer gives the new name values before it has the old name's rules.",
  },
  {
    file: 'test/cli/init/init.test.ts',
    tests: { 'genesis is the example, and passes its own judgement': [74] },
    corrected: 'Two people can [deploy a hotfix]',
  },
  {
    file: 'test/client/config/config.test.ts',
    tests: { 'refused values reach neither the service nor its cache': [332] },
    corrected: 'A new replica of the library starts without it, where it used to fail.',
  },
  {
    file: 'test/client/config/config.test.ts',
    tests: { 'a node that is behind the unit is not believed that nothing is staged': [498] },
    notComparable: 'It calls the internal openUnit.',
  },
  {
    file: 'test/client/config/cache.test.ts',
    tests: {
      'a unit of another name starts from the cache, and then gets its own stage': [29],
      'a change that the cache leaves out arrives with its fix': [50],
      'a cache that cannot be read is a problem, and stops nothing': [66],
      'an early failure brings back the earlier values': [90],
      'a late failure does not': [90],
      'nor one after the earlier values were rolled back': [90],
      'nor a failure with values that were never cached': [90],
    },
    notComparable: 'They call the internal openUnit and LastGood.',
  },
  {
    file: 'test/client/config/setting-names.test.ts',
    tests: {
      'a watch follows a mapping, and a name that goes and comes': [50],
      'a folder that is no tree gives the default, and one problem': [50],
      'the provider evaluates an imported flag, and names it when it changes': [50],
    },
    notComparable: 'They edit the internal Values.',
  },
  {
    file: 'test/client/openfeature/provider.test.ts',
    tests: { 'rules: attributes first, then a share that only grows': [103] },
    notComparable: 'It edits the internal Values.',
  },
  {
    file: 'test/cli/init/init.test.ts',
    tests: { 'genesis is the example, and passes its own judgement': [66] },
    notComparable: 'Genesis still says 16, but the test expects the highest level of this build.',
  },
  {
    file: 'test/daemons/file-agent/file-agent.test.ts',
    tests: { 'a memory that cannot be written does not bring old values back': [305] },
    notComparable: 'It calls the internal Memory.',
  },
]
