// @integration
/** What a Tab offers, asked as shells ask it, and once through a real bash. */
import { spawnSync } from 'node:child_process'
import path from 'node:path'
import t from 'tap'
import { repositoryRoot } from '../../support/repository.js'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const lone = await loneMachine(path.join(workingDirectory, 'c'))
const here = { workingDirectory, client: lone }
const title = 'Raise the timeout'
await run(
  [
    'propose',
    '--dir',
    'c',
    '--as',
    'alice',
    '--yes',
    '--title',
    title,
    '--reason',
    'slow',
    '--set',
    '/prod/payments/timeout_ms=2500',
  ],
  here,
)

async function offered(...words: readonly string[]): Promise<readonly string[]> {
  const ran = await run(['complete', '--', ...words], here)
  t.equal(ran.stderr, '', words.join(' '))
  return ran.stdout.split('\n').flatMap((line) => (line === '' ? [] : [line.split('\t')[0] ?? '']))
}

await t.test('commands, their members, options and choices', async (t) => {
  t.same(await offered('pro'), ['propose'])
  t.ok((await offered('')).includes('approve'))
  t.notOk((await offered('')).includes('complete'), 'that one is for programs')
  t.same(await offered('stage', ''), ['pause', 'resume'])
  t.same(await offered('--json', 'policy', 'w'), ['what-if'])
  t.same(await offered('completion', ''), ['bash', 'zsh', 'fish'])
  t.ok((await offered('propose', '--se')).includes('--set'))
  t.same(await offered('propose', '--set', '/a=1', '--dir', 'x', '--ye'), ['--yes'])
})

await t.test('what the folder and its cluster know', async (t) => {
  const { value } = await lone.listChanges()
  const id = value[0]?.changeId.slice(0, 12) ?? ''
  t.same(await offered('approve', '--dir', 'c', ''), [id])
  t.same(await offered('approve', '--dir', 'c', id.slice(0, 3)), [id])
  const { stdout } = await run(['complete', '--', 'show', '--dir', 'c', ''], here)
  t.equal(stdout, `${id}\tOPEN: ${title}\n`)
  t.same(await offered('rollback', '--dir', 'c', ''), [], 'it is not active')
  t.same(await offered('get', '--dir', 'c', '/sys/po'), ['/sys/policies/'])
  t.same(await offered('propose', '--dir', 'c', '--set', '/sys/policies/pr'), [
    '/sys/policies/prod=',
  ])
  t.ok((await offered('approve', id, '--dir=c', '--as', 'b')).includes('bob'))
  t.ok((await offered('approve', '--dir', '=', 'c', '--as', '=', 'b')).includes('bob'), 'as bash')
  t.same(await offered('approve', '--comment', ''), [], 'only its author knows that')
})

await t.test('bash takes it', async (t) => {
  const { stdout: script } = await run(['completion', 'bash'], here)
  const type = (...words: readonly string[]): string => {
    const main = path.join(repositoryRoot, 'dist/src/cli/main.js')
    const typed = `COMP_WORDS=(countersign ${words.map((word) => `'${word}'`).join(' ')})`
    const lines = [
      `countersign() { '${process.execPath}' '${main}' "$@"; }`,
      'compopt() { :; }',
      script,
      typed,
      `COMP_CWORD=${words.length}`,
      '_countersign',
      'printf "%s\\n" "${COMPREPLY[@]}"',
    ]
    const ran = spawnSync('bash', ['-c', lines.join('\n')], { encoding: 'utf8' })
    t.equal(ran.stderr, '')
    return ran.stdout
  }
  t.equal(type('appr'), 'approve\n')
  t.equal(type('policy', ''), 'show\ncheck\nwhat-if\n')
})
