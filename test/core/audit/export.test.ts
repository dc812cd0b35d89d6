// @integration
/** Leaves as lines for other systems: what each format asks for, and that no value breaks out of its place. */
import fc from 'fast-check'
import t from 'tap'
import {
  chained,
  chainStart,
  checkJsonLine,
  encodeLeaf,
  exportFormats,
  leafHash,
  type ExportedLeaf,
  type LeafDraft,
  type LeafFields,
} from '../../../src/core/audit/index.js'
import { toHex } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'

const origin = 'example/00'
const hostile = 'a|b=c\\d"e]f\n externalId=99 "unmapped":{"index":99, [leaf@32473 index="99"'

function exported(index: number, draft: Partial<LeafDraft>, before = chainStart): ExportedLeaf {
  const whole: LeafDraft = {
    ri: 7,
    rt: 1,
    type: 'proposed',
    ts: Date.UTC(2026, 0, 5),
    actor: 'alice',
    subj: 'change/01',
    subjSeq: 1,
    cmdHash: 'none',
    sigs: [],
    rulesDigest: 'none',
    body: { title: hostile, revision: 2 },
    ...draft,
  }
  const post = '00'.repeat(32)
  const bytes = encodeLeaf(whole, { origin, post, k: 0, n: 1 })
  const fields = JSON.parse(new TextDecoder().decode(bytes)) as LeafFields
  const hash = leafHash(bytes)
  const place = { index, leafHash: toHex(hash), chain: chained(before, hash) }
  return { fields, ...place, treeSize: 9, time: new Date(whole.ts).toISOString() }
}

const leaf = exported(3, {})

await t.test('in every format the index is found, whatever the values hold', (t) => {
  for (const [name, format] of Object.entries(exportFormats)) {
    const line = format.line(leaf, '1.2.3')
    t.notMatch(line, '\n', `${name}: one line`)
    t.equal(format.index.exec(line)?.[1], '3', name)
  }
  t.end()
})

await t.test('no format passes on a character that acts on a terminal or hides text', (t) => {
  const acting = ['\x1b[2K', '\x9b', '\x7f', '\0', '\r', '\u202e', '\u2028', '\x85', '\u{e0041}']
  const piece = fc.oneof(fc.constantFrom(...acting, '\\', '=', '|'), fc.string({ unit: 'binary' }))
  fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      const fields = { ...leaf.fields, actor: pieces.join(''), body: { title: pieces.join('') } }
      return Object.values(exportFormats).every((format) => {
        const line = format.line({ ...leaf, fields }, '1')
        return !/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u.test(line) && format.index.exec(line)?.[1] === '3'
      })
    }),
  )
  const titled = exported(0, { body: { title: 'Tidy\x1b[2K\u202e' } })
  t.match(exportFormats.syslog.line(titled), String.raw`Tidy\u{1b}[2K\u{202e}`)
  t.match(exportFormats.cef.line(titled, '1'), String.raw`Tidy\\u{1b}[2K\\u{202e}`)
  t.equal(checkJsonLine(exportFormats.jsonl.line(titled), null).kind, 'ok')
  t.end()
})

await t.test('OCSF has its ids, and the proof fields beside them', (t) => {
  const line = JSON.parse(exportFormats.ocsf.line(leaf, '1.2.3')) as Record<string, unknown>
  t.match(line, {
    class_uid: 3004,
    category_uid: 3,
    activity_id: 1,
    type_uid: 300401,
    time: leaf.fields.ts,
    entity: { type: 'change', uid: '01', name: hostile, version: '2' },
    actor: { user: { uid: 'alice' } },
    unmapped: { index: 3, leafHash: leaf.leafHash, chain: leaf.chain, treeSize: 9 },
  })
  const refused = exported(0, { type: 'refused', body: { code: 'FROZEN', message: 'no' } })
  const said = JSON.parse(exportFormats.ocsf.line(refused, '1.2.3')) as Record<string, unknown>
  t.match(said, { activity_id: 99, type_uid: 300499, status_id: 2, status_code: 'FROZEN' })
  t.end()
})

await t.test('CEF and syslog escape what has a meaning in them', (t) => {
  const cef = exportFormats.cef.line(leaf, '1|2')
  t.match(
    cef,
    /^CEF:0\|Countersign\|Countersign\|1\\\|2\|proposed\|proposed change\/01\|3\|rt=\d+ /,
  )
  t.match(cef, 'a|b\\=c\\\\d"e]f\\n externalId\\=99')
  const syslog = exportFormats.syslog.line(leaf)
  const head =
    '<109>1 2026-01-05T00:00:00.000Z example/00 countersign - proposed [leaf@32473 index="3"'
  t.ok(syslog.startsWith(head), syslog)
  const quoted = exportFormats.syslog.line(exported(0, { actor: 'x"]y\\' }))
  t.match(quoted, 'actor="x\\"\\]y\\\\"]')
  t.end()
})

await t.test('a line that is missing, altered or out of place is told', (t) => {
  const lines: ExportedLeaf[] = []
  for (let i = 0; i < 4; i += 1) lines.push(exported(i, { ri: i }, lines.at(-1)?.chain))
  const [first, second, third] = lines.map((each) => exportFormats.jsonl.line(each))
  const before = checkJsonLine(first ?? '', null)
  t.match(before, { kind: 'ok', line: { index: 0 } })
  const line = before.kind === 'ok' ? before.line : null
  t.match(checkJsonLine(second ?? '', line), { kind: 'ok', line: { index: 1 } })
  t.match(checkJsonLine(third ?? '', line), { why: 'leaf 2 comes directly after leaf 0' })
  const altered = (second ?? '').replace('"actor":"alice"', '"actor":"bob"')
  t.match(checkJsonLine(altered, line), { why: /^leaf 1 was altered/ })
  const rechained = (second ?? '').replace(/"chain":"../, '"chain":"zz')
  t.match(checkJsonLine(rechained, line), { why: 'the chain breaks at leaf 1' })
  t.match(checkJsonLine((first ?? '').replace(/"chain":"../, '"chain":"zz'), null), {
    kind: 'wrong',
  })
  t.match(checkJsonLine('{"index":', line), { why: 'it is not a line of an export' })
  t.match(checkJsonLine('{"index":1}', line), { why: /index, leafHash or chain is missing/ })
  t.end()
})
