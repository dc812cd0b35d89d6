import t from 'tap'
import { counted, firstFew, truncate } from '../../src/base/wording.js'

await t.test('only one thing takes the singular', (t) => {
  const cases = [
    [counted(0, 'path'), '0 paths'],
    [counted(1, 'path'), '1 path'],
    [counted(1, 'person', 'people'), '1 person'],
    [counted(2, 'person', 'people'), '2 people'],
  ]
  for (const [found, expected] of cases) t.equal(found, expected)
  t.end()
})

await t.test('a list names its first items and counts the rest', (t) => {
  const cases = [
    [firstFew([], 2), ''],
    [firstFew(['a', 'b'], 2), 'a, b'],
    [firstFew(['a', 'b', 'c'], 2), 'a, b and 1 more'],
    [firstFew([1, 2, 3], 1, (item) => `#${item}`), '#1 and 2 more'],
  ]
  for (const [found, expected] of cases) t.equal(found, expected)
  t.end()
})

await t.test('a truncated text fits with its mark, and keeps whole characters', (t) => {
  const cases = [
    [truncate('abcdef', 6), 'abcdef'],
    [truncate('abcdefg', 6), 'abc...'],
    [truncate('abcdefg', 6, '…'), 'abcde…'],
    [truncate('ab😀cdefg', 6), 'ab...'],
  ]
  for (const [found, expected] of cases) t.equal(found, expected)
  t.end()
})
