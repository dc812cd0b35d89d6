/** The engine for `pattern`: what it matches, what it refuses, and what it charges. */
import { createHash } from 'node:crypto'
import fc from 'fast-check'
import t from 'tap'
import { limits, workOfEntry } from '../../../../../src/core/approval/index.js'
import { categoryNames } from '../../../../../src/core/approval/schemas/patterns/character-set.js'
import { matchesPattern } from '../../../../../src/core/approval/schemas/patterns/match-pattern.js'
import { parsePattern } from '../../../../../src/core/approval/schemas/patterns/parse-pattern.js'
import { categoryOf } from '../../../../../src/core/approval/schemas/patterns/unicode-table.js'
import '../../../../support/property-seed.js'

const matches = (source: string, text: string): boolean =>
  matchesPattern(source, text, workOfEntry())

function stepsOf(source: string, text: string): number {
  const work = { left: 1e9 }
  matchesPattern(source, text, work)
  return 1e9 - work.left
}

function whyRefused(source: string): string {
  const parsed = parsePattern(source)
  return parsed.kind === 'ok' ? 'ok' : parsed.why
}

/** Tries each start by itself, because V8 also starts inside a surrogate pair, against the standard. */
function isFoundBy(expression: RegExp, text: string): boolean {
  let start = 0
  return [...Array.from(text), ''].some((character) => {
    expression.lastIndex = start
    start += character.length
    return expression.test(text)
  })
}

const { pattern } = fc.letrec<{ pattern: string; piece: string }>((tie) => {
  // prettier-ignore
  const characters = fc.constantFrom(
    'a', 'a', 'b', '1', '.', 'é', '😀', '\\d', '\\w', '\\W', '\\s', '\\S', '\\n', '[ab]', '[^a]', '[^\\D]', '[a-é]',
    '[\\s\\d-]', '\\p{L}', '\\P{Ll}', '[^\\p{So}b]', '\\u{1F600}', '\\ud83d\\ude00', '\\x61', '[^]',
  )
  // prettier-ignore
  const count = fc.constantFrom('', '', '', '*', '+', '?', '*?', '+?', '{2}', '{0}', '{2,}', '{1,2}', '{2,3}?', '{0,3}')
  const inside = (...starts: string[]) =>
    fc.tuple(fc.constantFrom(...starts), tie('pattern')).map(([start, body]) => `${start}${body})`)
  const counted = (atom: fc.Arbitrary<string>) => fc.tuple(atom, count).map((two) => two.join(''))
  const sequence = fc.array(tie('piece'), { maxLength: 4 }).map((pieces) => pieces.join(''))
  return {
    piece: fc.oneof(
      { maxDepth: 2 },
      { weight: 6, arbitrary: counted(characters) },
      { weight: 2, arbitrary: fc.constantFrom('^', '$', '\\b', '\\B') },
      { weight: 2, arbitrary: counted(inside('(', '(?:')) },
      { weight: 1, arbitrary: inside('(?=', '(?!', '(?<=', '(?<!') },
    ),
    pattern: fc.array(sequence, { minLength: 1, maxLength: 2 }).map((parts) => parts.join('|')),
  }
})
const text = fc.string({
  unit: fc.constantFrom('a', 'a', 'a', 'b', 'b', '1', ' ', '\n', 'é', 'É', '😀', '-'),
  maxLength: 7,
})

await t.test('a pattern matches exactly what RegExp matches', async (t) => {
  const seen = { found: 0, missed: 0 }
  const texts = fc.array(text, { minLength: 10, maxLength: 10 })
  fc.assert(
    fc.property(pattern, fc.boolean(), texts, (body, isWhole, all) => {
      const source = isWhole ? `^(?:${body})$` : body
      const expression = new RegExp(source, 'uy')
      return all.every((one) => {
        const expected = isFoundBy(expression, one)
        seen[expected ? 'found' : 'missed']++
        return matches(source, one) === expected
      })
    }),
    { numRuns: 1000 },
  )
  t.ok(seen.found > 2000 && seen.missed > 2000, JSON.stringify(seen))
})

await t.test('any text is parsed or refused, and means what it means to RegExp', async (t) => {
  const soup = fc.string({ unit: fc.constantFrom(...Array.from('ab1,-^$.*+?|()[]{}\\dw')) })
  let compared = 0
  fc.assert(
    fc.property(
      soup,
      fc.string({ unit: fc.constantFrom(...Array.from('ab1-{}]')) }),
      (source, one) => {
        if (whyRefused(source) !== 'ok') return true
        compared++
        return matches(source, one) === new RegExp(source).test(one)
      },
    ),
    { numRuns: 3000 },
  )
  t.ok(compared > 500, `${compared} compared`)
})

await t.test('spellings of Go and of JavaScript without its u flag', async (t) => {
  const rows: readonly (readonly [source: string, matching: string, other: string])[] = [
    ['^\\_\\-\\:\\/$', '_-:/', '_'],
    ['^[\\w-.]+$', 'a-b.c', 'a,b'],
    ['^{{.+}}$', '{{ a }}', '{ a }'],
    ['\\Aa\\z', 'a', 'a\n'],
    ['^(?P<x>a)(?<y>b)$', 'ab', 'a'],
    ['^[[:alpha:][:digit:]]+$', 'a1', 'a:'],
    ['^[[:^space:]]$', 'a', ' '],
    ['^\\pL\\x{e9}\\cJ\\0[\\b]$', 'éé\n\0\b', 'é'],
    ['^\\p{gc=Lu}\\p{Letter}\\p{digit}\\P{ASCII}$', 'Éa৪é', 'Éa৪a'],
  ]
  for (const [source, matching, other] of rows) {
    t.same([matches(source, matching), matches(source, other)], [true, false], source)
  }
})

await t.test('a refusal says what to write instead', async (t) => {
  const nested = (depth: number): string => `${'('.repeat(depth)}a${')'.repeat(depth)}`
  const rows: readonly (readonly [string, RegExp])[] = [
    ['(a)\\1', /backreference.*linear time \(near character 5\): write out the alternatives/],
    ['(?<a>a)\\k<a>', /backreference/],
    ['(?i)a', /\[Aa\] instead of \(\?i\)/],
    ['*.yaml', /nothing to repeat.*write \.\* for any text/],
    ['a++', /nothing to repeat/],
    ['a{,3}', /write \{0,n\}/],
    ['a{3,2}', /wrong order/],
    ['[z-a]', /wrong order/],
    ['[]a]', /read in different ways/],
    ['(a', /lacks a \)/],
    ['a)', /closes nothing/],
    ['[a', /lacks a \]/],
    ['a\\Z', /unknown escape \\Z/],
    ['\\p{Script=Greek}', /general category/],
    ['\\u12', /bad character code/],
    ['\\u{110000}', /bad character code/],
    ['((ab){100}){100}', /more than 10000 parts.*maxLength/],
    ['((){9999}){9999}', /more than 10000 parts/],
    ['a'.repeat(limits.patternStatesMax + 1), /more than 10000 parts/],
    ['a'.repeat(limits.patternStatesMax), /^ok$/],
    [nested(limits.patternDepthMax + 1), /deeper than 32/],
    [nested(limits.patternDepthMax), /^ok$/],
  ]
  for (const [source, why] of rows) t.match(whyRefused(source), why, source.slice(0, 20))
})

await t.test('work is linear in the text, also where RegExp backtracks', async (t) => {
  for (const source of ['^(a+)+b', '(a|aa)*b', '(.*)*(?=.*b)', 'a{1,900000}b', '(?<!a*b)b']) {
    const short = stepsOf(source, 'a'.repeat(1000))
    const long = stepsOf(source, 'a'.repeat(10_000))
    t.ok(long <= 10 * short, `${source}: ${short} and ${long} steps`)
  }
})

await t.test('a simple pattern fits 1 MB into one entry, and a dear one stops', async (t) => {
  const long = 'a'.repeat(1_000_000)
  const work = workOfEntry()
  t.ok(matchesPattern('^[a-z]*$', long, work) && work.left > 0)
  for (const source of ['(a|b){2000}c', '(?=a)'.repeat(2000)]) {
    const small = { left: 5000 }
    matchesPattern(source, long, small)
    t.ok(small.left < 0 && small.left > -20_000, `${small.left} steps are left`)
  }
})

await t.test('neither the cache nor an abandoned match changes a result', async (t) => {
  const source = 'x(ab?){2,40}[ab]{2,4}$'
  const value = 'xabaababab'
  const cold = [stepsOf(source, value), matches(source, value)]
  matchesPattern(source, `x${'ab'.repeat(30)}`.repeat(100), { left: 300 })
  t.same([stepsOf(source, value), matches(source, value)], cold)
  t.equal(cold[1], true)
})

await t.test('the Unicode table is pinned', async (t) => {
  const all = Uint8Array.from({ length: 0x110000 }, (_, code) => categoryOf(code))
  t.equal(createHash('sha256').update(all).digest('hex').slice(0, 16), 'c4f8fe7e57028ad3')
  // Latin, Cyrillic and these symbols have the same categories in every recent version of Unicode.
  const codes = Array.from({ length: 0x280 }, (_, i) => [i, 0x400 + (i % 0x100), 0x2190 + i]).flat()
  const tests = categoryNames.map(([name]) => new RegExp(`\\p{${name}}`, 'u'))
  t.same(
    codes.filter((code) => !tests[categoryOf(code)]!.test(String.fromCodePoint(code))),
    [],
  )
})
