/** Text from others: what could mislead is escaped, and ordinary writing is left alone. */
import fc from 'fast-check'
import t from 'tap'
import { contentLine } from '../../../src/domain/differences/index.js'
import { escapeLine, revealingJson } from '../../../src/domain/wording/index.js'
import '../../support/property-seed.js'

const ordinary = [
  'Größere Puffer für die Straße „Süd“ – 5 µs, 20 °C, 3 m², № 7, 1º',
  'А у нас с вами HTTP-сервер и IP-адрес, о которых всё сказано за 10с',
  'Смотри https://пример.рф/документы и файл отчёт.pdf',
  '把API的超时改为３０秒，见“说明”：第1页。\u3000谢谢',
  'サーバーのtimeoutを変更',
  '서버 timeout을 변경',
  'Αλλαγή ο χρόνος σε 5 μs, Δt, 10 kΩ',
  'Bağlantı sınırı, Tiếng Việt, łódź',
  'שלום, می\u200cخواهم, नमस्ते',
  '\u26a0\ufe0f 👩\u200d💻 👩🏽\u200d🚀 1\ufe0f\u20e3 🇺🇦 \u2139\ufe0f 🏳\ufe0f\u200d🌈',
  String.raw`^\d+\.\w*$ in C:\Users`,
]

await t.test('ordinary text in any script, and emoji, stay as they are', async (t) => {
  for (const text of ordinary) {
    t.equal(escapeLine(text), text)
    const value = { [text]: `${text}\n${text}` }
    t.equal(contentLine({ kind: 'value', value }), JSON.stringify(value))
  }
})

await t.test('letters that look like others, and invisible ones, are escaped', async (t) => {
  const cases = [
    ['p\u0430ypal.com', 'p\\u{430}ypal.com'],
    ['g\u03bf\u03bfgle', 'g\\u{3bf}\\u{3bf}gle'],
    ['ban\u043a', 'ban\\u{43a}'],
    ['пр\u006fверка', 'пр\\u{6f}верка'],
    ['\u0441\u043e\u0440', '\\u{441}\\u{43e}\\u{440}'],
    ['сайт \u0441\u043e.example', 'сайт \\u{441}\\u{43e}.example'],
    ['1\u041e0', '1\\u{41e}0'],
    ['1\u06f50', '1\\u{6f5}0'],
    ['\uff41dmin', '\\u{ff41}dmin'],
    ['\u{1d5ba}dmin', '\\u{1d5ba}dmin'],
    ['\u212aey', '\\u{212a}ey'],
    ['lo\u0261in', 'lo\\u{261}in'],
    ['g\u0131thub.com', 'g\\u{131}thub.com'],
    ['\u13aaPI', '\\u{13aa}PI'],
    ['cafe\u0301', 'cafe\\u{301}'],
    [`x${'\u0301'.repeat(30)}`, `x${'\\u{301}'.repeat(30)}`],
    ['bank\u2024example', 'bank\\u{2024}example'],
    ['a.example\u2215b', 'a.example\\u{2215}b'],
    ['rm\u00a0-rf', 'rm\\u{a0}-rf'],
    ['a\u034fb', 'a\\u{34f}b'],
    ['a\u200db\u200cc', 'a\\u{200d}b\\u{200c}c'],
    ['a\ufe0f', 'a\\u{fe0f}'],
    ['😀\u{e0041}', '😀\\u{e0041}'],
    ['😀\u200d😀', '😀\\u{200d}😀'],
  ] as const
  for (const [text, shown] of cases) t.equal(escapeLine(text), shown)
  t.equal(
    contentLine({ kind: 'value', value: { 'h\u043est': '\u0441\u043e', имя: 'Привет' } }),
    '{"h\\u{43e}st":"\\u{441}\\u{43e}","имя":"Привет"}',
  )
})

const pieces = [
  '\\',
  '\\',
  'n',
  't',
  'u{',
  'd',
  '}',
  '\n',
  '\t',
  '\r',
  '\u0430',
  '\u200d',
  '👩',
  '💻',
  '\ufe0f',
  '\u202e',
  ' ',
  '"',
]
const tricky = fc.oneof(
  fc.string({ unit: fc.constantFrom(...pieces) }),
  fc.string({ unit: 'binary' }),
)

await t.test('property: the text can be read back from its escaped form', async (t) => {
  const unescaped = (shown: string): string =>
    shown.replace(/(\\+)(n|t|u\{(?:([0-9a-f]+)\})?)/g, (_, run: string, rest: string, hex = '') => {
      const literal = run.slice(0, Math.floor(run.length / 2))
      if (run.length % 2 === 0) return literal + rest
      return (
        literal + ({ n: '\n', t: '\t' }[rest] ?? String.fromCodePoint(parseInt(String(hex), 16)))
      )
    })
  fc.assert(
    fc.property(tricky, (text) => {
      const shown = escapeLine(text)
      return unescaped(shown) === text && !/[\p{Cc}\p{Bidi_Control}]/u.test(shown)
    }),
    { numRuns: 2000 },
  )
  t.pass()
})

await t.test('property: JSON with such characters revealed means the same', async (t) => {
  t.equal(revealingJson('"p\u0430y\u{e0041}"'), '"p\\u0430y\\udb40\\udc41"')
  fc.assert(fc.property(tricky, (text) => JSON.parse(revealingJson(JSON.stringify(text))) === text))
  t.pass()
})
