/** The build derives types and checks from the .proto files (scripts/build/messages/). */
import { spawnSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { changesMethods, configMethods, decodeFrame } from '../../src/wire/index.js'
import { countersign } from '../../src/wire/protobuf.js'
import { repositoryRoot } from '../support/repository.js'

const { v1, peer } = countersign

/** Runs the generator on a copy of the .proto files, in which a replica's report has these further lines. */
function deriveWith(t: Test, lines: string): { complaint: string; text: (file: string) => string } {
  const folder = t.testdir()
  const protos = path.join('proto', 'countersign')
  cpSync(path.join(repositoryRoot, protos), path.join(folder, 'countersign'), { recursive: true })
  const config = path.join(folder, 'countersign/v1/config.proto')
  const start = 'message UnitReport {\n'
  writeFileSync(config, readFileSync(config, 'utf8').replace(start, `${start}${lines}\n`))
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  const { stderr } = spawnSync(
    process.execPath,
    [
      path.join(repositoryRoot, 'scripts/build/messages/main.js'),
      folder,
      ...files.filter((name) => name.endsWith('.proto')),
    ],
    { cwd: folder, encoding: 'utf8' },
  )
  return { complaint: stderr, text: (file) => readFileSync(path.join(folder, file), 'utf8') }
}

await t.test('a new field gets its type and its check from the .proto file alone', (t) => {
  const { complaint, text } = deriveWith(
    t,
    '// Where it runs.\n// @words near, far away\nstring place = 900; // @omitEmpty',
  )
  t.equal(complaint, '')
  t.match(text('messages.ts'), "/** Where it runs. */\n  readonly place?: 'near' | 'far away'\n")
  t.match(text('codecs.ts'), 'if (wire.place) value.place = word(wire.place, ')
  t.end()
})

for (const [lines, complaint] of [
  ['string place = 900; // @omitempty', '"@omitempty" is no mark'],
  ['string place = 900; // @words', '"@words" is no mark'],
  ['string place = 900; // @like Label.name', 'Label.name has no @words'],
  ['string place = 900; // @required', '@required is for one message'],
  ['uint32 place = 900; // @words a, b', '@words is for strings'],
  ['sint64 place = 900;', 'its type is not supported'],
] as const) {
  await t.test(`the build fails where ${complaint}`, (t) => {
    t.match(deriveWith(t, lines).complaint, `countersign.v1.UnitReport.place: ${complaint}.`)
    t.end()
  })
}

await t.test('a message that breaks a mark is refused', (t) => {
  const refused = (message: RegExp) => ({ code: 'MALFORMED_REQUEST', message })
  const report = v1.ReportRequest.encode({ units: [{ problem: { kind: 'bored' } }] }).finish()
  t.throws(() => configMethods.report.request.decode(report), refused(/kind is not one of refused/))
  const related = v1.ListRelatedResponse.encode({ related: [{ state: '' }] }).finish()
  t.throws(() => changesMethods.listRelated.response.decode(related), refused(/not one of OPEN/))
  t.throws(() => configMethods.get.response.decode(new Uint8Array()), refused(/has no entry/))
  const withLinks = (length: number): Uint8Array =>
    peer.v1.Frame.encode({ vitals: { links: Array.from({ length }, () => ({})) } }).finish()
  t.match(decodeFrame(withLinks(256)), { report: { vitals: { links: { length: 256 } } } })
  t.throws(() => decodeFrame(withLinks(257)), refused(/too many links/))
  t.end()
})

await t.test('an empty field is left out only if it is marked so', (t) => {
  const bytes = v1.ReportRequest.encode({ units: [{ run: '', labels: [] }] }).finish()
  t.strictSame(configMethods.report.request.decode(bytes), {
    everyMs: 0,
    units: [{ unit: '', reads: [], revision: 0 }],
  })
  t.end()
})
