import t from 'tap'
import { checkRows, findingsOf, type Row } from './findings.js'

const rowsOf = (rule: string, patterns: readonly string[]): Row[] =>
  patterns.map((pattern) => [rule, 'regex', '^old$', pattern])

await t.test('patterns that can match one text in many ways are reported', async (t) => {
  const exponential = [
    '(x+)+y',
    '^(\\w+\\s?)*$',
    '(b|bb)+c',
    '^(\\d|\\w)*$',
    '(.*,){12}z',
    '(?i)(?P<a>[a-z]*)*!',
    '^(\\d{1,3})+$',
  ]
  checkRows(t, rowsOf('pattern.backtracking', [...exponential, 'a.*.*:.*b', '.*a.*b.*c.*d']))
})

await t.test('ordinary patterns pass, also in the syntax of other engines', async (t) => {
  checkRows(
    t,
    rowsOf('', [
      '^[a-z0-9]+(-[a-z0-9]+)*$',
      '^(\\d{1,3}\\.){3}\\d{1,3}$',
      '^([a-z]+\\.)+com$',
      '"(\\\\.|[^"\\\\])*"',

      '^(\\S+) (\\S+) \\[(.*)\\] "(.*)"$',
      '.*error.*',
      '^[\\w.+-]+@[\\w-]+\\.[\\w.]+$',
      '^([0-9a-f]{2})+$',
      '(x++)+y',
      '(?>x+)+y',
      '\\A[[:alpha:]]+\\z',
      '^(a|)$',
      '^/api/.*',
    ]),
  )
})

await t.test('patterns that do not compile are reported', async (t) => {
  checkRows(t, rowsOf('pattern.invalid', ['^(a|b$', '[z-a]', 'a)', 'a\\']))
})

await t.test('globs and sentences are not read as patterns', async (t) => {
  checkRows(t, [
    ['', 'pattern', '*.log', '**/*.txt'],
    [
      'pattern.backtracking',
      'site',
      'location /a {\n  deny all;\n}\n',
      'location ~ ^/(a+)+$ {\n  deny all;\n}\n',
    ],
    ['', 'greeting', 'Hello', 'Hello :) [1]+ more'],
    ['pattern.backtracking', 'blocked', ['^/a'], ['^/a', '^/(\\w+/?)+$']],
  ])
})

await t.test('a pattern that is built to be slow to check is reported as unchecked', async (t) => {
  const words = Array.from({ length: 300 }, (_, at) => `a${at}`).join('|')
  for (const pattern of [`(${words})+`, 'a?'.repeat(990), '(a'.repeat(500_000)]) {
    t.match(findingsOf({ regex: 'a' }, { regex: pattern }), [{ ruleId: 'pattern.unchecked' }])
  }
})
