/** Which of a program's lines approvers get to see, and where. */
import t from 'tap'
import { locate } from '../../../src/daemons/trial/locate.js'
import {
  explainingLines,
  isWarning,
  newLines,
  withoutPreamble,
} from '../../../src/daemons/trial/messages.js'

await t.test('times, ids and moved line numbers make no line new', async (t) => {
  const active = [
    '2026/03/01 12:00:00 [warn] 7#7: low limit in a.conf:3',
    'run 3fa85f64-5717 took 900µs',
    '[9] FATAL: no role has the name of this user',
    '7:M 01 Mar 2026 12:00:00.123 # WARNING low memory',
  ]
  const proposed = [
    '2026/03/01 12:00:09 [warn] 12#12: low limit in a.conf:4',
    'run bc01aa77-ffe0 took 1.2ms',
    'CET shop FATAL: no role has the name of this user',
    '7:S 01 Mar 2026 12:00:09.456 # WARNING low memory',
    'new',
    'new',
  ]
  t.strictSame(newLines(proposed, active), ['new'])
})

await t.test('the reason is picked from among traces and chatter', async (t) => {
  const rows = [
    [
      [
        '/srv/a.js:3',
        "  throw new Error('no')",
        '  ^',
        'RangeError: no',
        '    at a (/srv/a.js:3)',
        'Node.js v20.1.0',
      ],
      3,
    ],
    [
      [
        'Traceback (most recent call last):',
        '  File "a.py", line 2, in <module>',
        '    int(x)',
        "ValueError: 'ten'",
      ],
      3,
    ],
    [['level=info msg="no error so far"', 'level=error msg="bad field"'], 1],
    [['Starting', 'unknown option pools'], 1],
    [['too many workers'], 0],
  ] as const
  for (const [lines, at] of rows) t.strictSame(explainingLines(lines), [lines[at]])
})

await t.test('a line of information is no warning, whatever its words', async (t) => {
  t.same(['[warn] twice', 'level=info msg="error pages on"', 'listening'].map(isWarning), [
    true,
    false,
    false,
  ])
})

await t.test('an exception is a warning, because a supervisor may outlive it', async (t) => {
  t.ok(['TypeError: Invalid URL', "KeyError: 'PORT'"].every(isWarning))
})

await t.test('the answer to a health check that came early is no warning', async (t) => {
  t.notOk(isWarning('FATAL: the database system is starting up'))
})

await t.test('the time and the process id are left out', async (t) => {
  const rows = [
    ['2026/03/01 12:00:00 [emerg] 7#7: no port', '[emerg] no port'],
    ['2026-03-01 12:00:00.123 UTC [9] FATAL:  no file', 'FATAL: no file'],
    ['[ALERT]    (5) : config : bad', '[ALERT] config : bad'],
    ['invalid time 25:00:00', 'invalid time 25:00:00'],
  ] as const
  for (const [line, expected] of rows) t.equal(withoutPreamble(line), expected)
})

await t.test('a message stands at the line or the setting that it names', async (t) => {
  const places = ['/shop/port', '/shop/pool', '/shop/mode'].map((path) => ({ path }))
  const file = {
    path: '/etc/shop/shop.conf',
    content: Buffer.from('port 1\npool 2\nmode a\n'),
    mode: 0o644,
    places: () => places,
  }
  const rows = [
    ['no number in shop.conf:2', '/shop/pool'],
    ['shop.conf line 3: unknown', '/shop/mode'],
    ['Reading the file, at line 2', '/shop/pool'],
    ['MODE is wrong', '/shop/mode'],
    ['/etc/shop/other.conf line 2: wrong', undefined],
    ['out of luck', undefined],
  ] as const
  for (const [message, path] of rows)
    t.equal(locate(message, [file], ['/shop/pool', '/shop/mode'])?.path, path, message)
})

await t.test('a message stands at its line of a text that a template includes', async (t) => {
  const before = 'port 1\npool 2\nmode a\n'
  const after = 'port 1\npool x\nmode b\n'
  const content = Buffer.from(`# Größe\npassword made-up\n${after}`)
  const file = { path: '/etc/shop.conf', content, mode: 0o600, places: () => [] }
  const values = [before, after].map((text) => new Map([['/shop/conf', text]]))
  const rows = [
    ['no number in shop.conf:4', 2],
    ['too short in shop.conf:2', undefined],
    ['the mode is unknown', 3],
    ['out of luck', undefined],
  ] as const
  for (const [message, line] of rows)
    t.equal(locate(message, [file], ['/shop/conf'], values)?.line, line, message)
})
