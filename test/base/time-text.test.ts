import t from 'tap'
import { lengthText, parseDurationText } from '../../src/base/time-text.js'

await t.test('a length has two units at most, and a signed duration has all', (t) => {
  const cases = [
    [0, '', '0s'],
    [59, '59s', '59s'],
    [65, '1m', '1m5s'],
    [3605, '1h', '1h5s'],
    [86_460, '1d 1m', '1d1m'],
    [90_061, '1d 1h', '1d1h1m1s'],
  ] as const
  for (const [seconds, length, signed] of cases) {
    t.equal(lengthText(seconds), length)
    t.equal(parseDurationText(`${seconds} seconds`), signed)
  }
  t.equal(parseDurationText('60 weeks'), '420d', 'a signed duration has no years')
  t.same([NaN, Infinity].map(lengthText), ['', ''])
  t.throws(() => parseDurationText('1500ms'), { code: 'USAGE', message: /whole number/ })
  t.end()
})
