// @slow
/** Programs that are not ours read what we write as they read the original. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { layoutPathOf, layoutValue } from '../../../../src/core/approval/index.js'
import { readSettings } from '../../../../src/tasks/file-sync/index.js'
import {
  makeLayout,
  treeOf,
  writeSettings,
  type RawValue,
} from '../../../../src/domain/formats/index.js'
import { canonicalText, type Json } from '../../../../src/core/signing/index.js'
import { missingReader, seenBy, type ReadOutside } from './outside-readers.js'

const sampling = { seed: Number(process.env['SETTINGS_SEED'] ?? 1), numRuns: 60 }
const folder = t.testdir()

const oneOf = (words: string): fc.Arbitrary<string> => fc.constantFrom(...words.split('|'))
const joined = (part: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.array(part, { maxLength: 6 }).map((parts) => parts.join(''))

const text = joined(
  oneOf(
    `a|b| |\n|\t|'|"|\\|$|\${a}|\`|#|;|:|=|%|!|-|~|*|&|[|{|,|é|😀|\u0085|\u2028|\u007f|no|1|.|e3`,
  ),
)

/** The names are not sorted, and most are no path segments. */
const name = oneOf('zeta|alpha|Mid|10|2|a b|$schema|list[0]|x.y|größe|__proto__|~41|on')

function members<Value>(
  names: fc.Arbitrary<string>,
  value: fc.Arbitrary<Value>,
  minLength = 1,
): fc.Arbitrary<(readonly [string, Value])[]> {
  return fc.uniqueArray(fc.tuple(names, value), {
    selector: ([key]) => key.replaceAll('"', ''),
    minLength,
    maxLength: 5,
  })
}

const escapedAs = (pattern: RegExp, given: string): string =>
  given.replace(pattern, (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, '0')}`)
const quoted = (given: string): string => escapedAs(/[\u007f\u0085\u2028]/g, JSON.stringify(given))

/** JSON, YAML and TOML all have a form with brackets. */
function nested(
  bare: string,
  sign: string,
  names = name.map(quoted),
): fc.Arbitrary<readonly string[]> {
  const pairs = (value: fc.Arbitrary<string>): fc.Arbitrary<string[]> =>
    members(names, value).map((all) => all.map(([key, item]) => key + sign + item))
  const valueOf = (depth: number): fc.Arbitrary<string> => {
    const scalar = fc.oneof(text.map(quoted), oneOf(`{}|[]|true|false|0|-7|0.25|1.0|12.50|${bare}`))
    if (depth === 0) return scalar
    const inner = valueOf(depth - 1)
    return fc.oneof(
      scalar,
      fc.array(inner, { maxLength: 3 }).map((items) => `[${items.join(', ')}]`),
      pairs(inner).map((all) => `{${all.join(', ')}}`),
    )
  }
  return pairs(valueOf(3))
}

const lines = (all: readonly string[]): string => all.map((line) => `${line}\n`).join('')
const assigned = (all: readonly (readonly [string, string])[], sign: string): string =>
  lines(all.map(([key, value]) => key + sign + value))
const word = oneOf('|8080|1.10|007|true|False|a/b|x=y|5%')
const iniLine = oneOf('a b|100%|%%|%(a)s|a#b|c:\\d|é|x = y|1.0')
const iniQuoted = oneOf(`"x"|'x'|""|"5"|" a ; b "|'say "a"'|"""a "#" b"""`)
const yamlName = fc.oneof(name.map(quoted), oneOf('on|No|404|10|1.10|0x1F|null|2024-01-31'))

const originals: Readonly<Record<ReadOutside, fc.Arbitrary<string>>> = {
  json: nested('null|1e-07|1e21|12345678901234567890', ': ').map((all) => `{${all.join(',\n')}}`),
  yaml: nested('null|~|no|On|0755|0x1F|1_000|1.10|1e3|.inf|2024-01-31|word', ': ', yamlName).map(
    lines,
  ),
  toml: nested(
    '1e-07|0x1F|1_000|inf|9007199254740993|2024-01-31|07:32:00|1979-05-27T07:32:00Z',
    ' = ',
  ).map(lines),
  configmap: members(oneOf('z|a.conf|B_1|10|on'), fc.oneof(text, word).map(quoted)).map(
    (all) =>
      `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n${lines(all.map(([key, value]) => `  "${key}": ${value}`))}`,
  ),
  env: members(
    oneOf('ZETA|alpha|_X|A_1|__proto__'),
    fc.oneof(
      word,
      text.map((each) => `'${each.replaceAll("'", '')}'`),
      text.map((each) => `"${each.replace(/["\\$`]/g, '\\$&')}"`),
    ),
  ).map((all) => assigned(all, '=')),
  properties: members(
    name.map((each) => each.replace(' ', '\\ ')),
    fc.oneof(
      word,
      text.map((each) => escapedAs(/[^\w#:=é]/g, each)),
    ),
  ).map((all) => assigned(all, ' = ')),
  ini: members(
    oneOf('zeta|job:nightly|a b|x.y|10'),
    members(
      name,
      fc.oneof(
        word,
        iniQuoted,
        fc.array(iniLine, { maxLength: 3 }).map((all) => all.join('\n\t')),
      ),
      0,
    ),
  ).map((all) => all.map(([section, own]) => `[${section}]\n${assigned(own, ' = ')}`).join('')),
}

/** Takes a file through paths, a layout and canonical JSON, as the cluster stores it. */
async function afterImport(original: string, format: ReadOutside, levels: number): Promise<string> {
  const file = path.join(folder, 'original')
  writeFileSync(file, original)
  const settings = await readSettings(file, { below: '/app/', levels, format })
  const stored = [
    ...settings,
    { path: layoutPathOf('/app/'), value: layoutValue(makeLayout(settings, undefined, true)) },
  ].map(({ path: at, value }) => [at, JSON.parse(canonicalText(value)) as Json] as const)
  stored.sort(([a], [b]) => (a < b ? -1 : 1))
  return writeSettings(treeOf('/app/', stored), format)
}

for (const format of Object.keys(originals) as ReadOutside[]) {
  await t.test(`${format} is read as before`, { skip: await missingReader(format) }, async (t) => {
    const before = fc.sample(originals[format], sampling)
    const after: string[] = []
    for (const [at, original] of before.entries()) {
      after.push(await afterImport(original, format, at % 3 === 0 ? 1 : 10))
    }
    // INI refuses much of what any text can have, and write.test.ts has those cases.
    const texts = format === 'ini' ? [] : fc.sample(text, { ...sampling, numRuns: 200 })
    const pairs = texts.map((each, at) => [`k${String(at).padStart(3, '0')}`, each] as const)
    const direct = writeSettings(new Map<string, RawValue>(pairs), format)
    const seen = await seenBy(format, [...before, ...after, direct], folder)
    for (const [at, original] of before.entries()) {
      const diagnostics = { original, written: after[at], seed: sampling.seed }
      t.strictSame(seen[before.length + at], seen[at], `file ${at}`, diagnostics)
    }
    t.strictSame(seen.at(-1), pairs, 'each text arrives as it is')
  })
}
