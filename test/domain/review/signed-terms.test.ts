import t from 'tap'
import type { ProposeBody } from '../../../src/core/approval/index.js'
import { fieldTerms } from '../../../src/domain/review/signed-terms.js'
import { plainText } from '../../../src/domain/wording/index.js'

await t.test('the origin says what became of the change there', async (t) => {
  for (const [kind, stood, words] of [
    ['change', '1h', 'active there for 1h'],
    ['change', '0s', 'active there for 0s'],
    ['rollback', '0s', 'rolled back there'],
    // Before level 19 a rollback can claim a time, and those who sign it must see that.
    ['rollback', '24h', 'active there for 24h'],
  ] as const) {
    const body = { kind, origin: { from: 'eu', changeId: 'ab', stood } } as unknown as ProposeBody
    const terms = fieldTerms(['origin'], { body, timeText: String, momentText: String })
    t.match(terms.flatMap(({ lines }) => lines.map(plainText)).join(), `eu: change ab, ${words}`)
  }
})
