// @slow
/** The attack program itself: one short run, and options that make no sense. */
import { spawn } from 'node:child_process'
import path from 'node:path'
import t from 'tap'
import { distPath } from '../../../cluster/testing/harness/program.js'

const program = path.join(distPath, 'cluster/testing/attack/main.js')

async function attack(...parameters: readonly string[]) {
  const child = spawn(process.execPath, [program, ...parameters], { stdio: 'pipe' })
  t.teardown(() => child.kill('SIGTERM'))
  let stdout = ''
  let stderr = ''
  child.stdout.on('data', (part: Buffer) => (stdout += part.toString('utf8')))
  child.stderr.on('data', (part: Buffer) => (stderr += part.toString('utf8')))
  return new Promise<{ code: number | null; stdout: string; stderr: string }>((resolve) => {
    child.once('close', (code) => {
      resolve({ code, stdout, stderr })
    })
  })
}

await t.test('an attack on a real cluster is noticed, with a code and its evidence', async (t) => {
  const ran = await attack('--only', 'replayed-approval', '--json')
  t.equal(ran.code, 0, ran.stderr)
  const line = JSON.parse(ran.stdout) as { readonly deeds: unknown; readonly evidence: string }
  t.match(line, { attack: 'replayed-approval', verdict: 'noticed', evidence: String })
  const noticedWith = (code: string) => ({
    noticed: [{ by: 'the cluster', code, afterMs: Number }],
  })
  t.match(line.deeds, ['BAD_SIGNATURE', 'WRONG_CLUSTER', 'EXPIRED'].map(noticedWith))
  t.match(ran.stderr, /attack: 1 of 1 attacks were noticed; .*; none went unnoticed\n$/)
})

await t.test('options that make no sense are refused with the usage', async (t) => {
  const unknown = await attack('--only', 'bribery')
  t.equal(unknown.code, 3)
  t.match(unknown.stderr, /There is no attack bribery. There are .*swapped-diff, [^]*--list/)
  const listed = await attack('--list')
  t.equal(listed.code, 0)
  t.match(listed.stdout, /^old-image +all nodes start from old disks/m)
})
