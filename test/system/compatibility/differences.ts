/** The assertions of the last release that may fail against this build (docs/internals/testing.md#compatibility). */
import type { Difference } from './verdict.js'

export const differences: readonly Difference[] = [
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
]
