// @integration
/** The attacks edit the bundled program by patterns, which a change of the source can silently break. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { edits } from '../../../cluster/testing/attack/flaws.js'
import { distPath } from '../../../cluster/testing/harness/program.js'

const bundle = path.join(distPath, 'bundle')

// The folder also holds the library, which no node loads. So follow the chunks from the program's entry.
const chunks = new Set(['countersign.cjs'])
let program = ''
for (const name of chunks) {
  const code = readFileSync(path.join(bundle, name), 'utf8')
  for (const [chunk] of code.matchAll(/(?<=require\(["`]\.\/)[\w.-]+\.cjs/g)) chunks.add(chunk)
  program += `${code}\n`
}

for (const [flaw, [pattern]] of Object.entries(edits)) {
  const places = program.match(new RegExp(pattern, 'g'))?.length ?? 0
  if (pattern.global) t.ok(places > 0, `"${flaw}" edits the program`)
  else t.equal(places, 1, `"${flaw}" edits exactly one place`)
}
