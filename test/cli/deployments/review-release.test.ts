// @integration
/** What approvers read of a deployment, and what `deployments` lists, against a real state machine. */
import { execFileSync } from 'node:child_process'
import path from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { reviewLimits } from '../../../src/domain/review/index.js'
import { imageOf, web } from '../../support/shop-release.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'
import { token } from '../../support/made-up-secrets.js'

const workingDirectory = t.testdir()
const directory = path.join(workingDirectory, '.countersign')
await run(['init', '--example'], { workingDirectory })
const lone = await loneMachine(directory)
await tick(lone, directory)
const status = () => Promise.resolve(lone.machine.status())
const client = { ...lone, status } as unknown as typeof lone

const variables = { PATH: process.env['PATH'] ?? '' }
const cs = (argv: readonly string[], text = ''): Promise<Ran> => {
  const input = Readable.from([Buffer.from(text)])
  return run([...argv, '--yes'], { workingDirectory, client, input, environment: variables })
}

async function ask(words: readonly string[], commit: string, text?: string): Promise<string> {
  const source = ['--repository', 'https://git.example/shop', '--commit', commit]
  const { json } = await cs(
    ['gate', ...words, ...source, '--as', 'pipeline', '--wait', '0', '--json'],
    text,
  )
  return String(json.error.details['changeId'])
}

async function approve(changeId: string): Promise<string> {
  for (const person of ['bob', 'carol']) await cs(['approve', changeId, '--as', person])
  return changeId
}

const git = (words: readonly string[], input = ''): string =>
  execFileSync('git', words, { cwd: workingDirectory, env: variables, input, encoding: 'utf8' })

await t.test(
  'a release is shown with its commits, and listed with the one before it',
  async (t) => {
    const commits = Array.from(
      { length: reviewLimits.commitsListedMax + 2 },
      (_, at) =>
        `commit refs/heads/main\ncommitter A <a@example.org> ${at + 1} +0000\ndata <<.\nStep ${at === 5 ? token : at}\n.\n`,
    )
    git(['init', '--quiet'])
    git(['fast-import', '--quiet'], commits.join(''))
    const ids = git(['rev-list', 'main']).trim().split('\n')
    const last = ids[0] ?? ''
    const first = ids.at(-1) ?? ''
    const release = (name: string, commit: string): Promise<string> => {
      const manifest = JSON.stringify(web({ container: { image: imageOf(name) } }))
      return ask(['-', '--manifest', '--for', 'prod/shop'], commit, manifest)
    }
    const old = await approve(await release('web:1.3.0', first))
    const changeId = await release('web:1.4.0', last)
    const { stdout } = await cs(['show', changeId])
    t.match(stdout, /Commits since \w{8}:\n +\w{8} Step 31\n.*Step 2\n +and 1 more\n/s)
    t.match(stdout, /Step 6\n +\w{8} \(left out, because it seems to have a secret\)\n/)
    t.match(stdout, `https://git.example/shop/compare/${first}...${last}`)
    const shown = /1 object changed.*- "\S+web:1\.3\.0.*\+ "\S+web:1\.4\.0.*also approves 1 image/s
    t.match(stdout, shown)
    await approve(changeId)
    t.match((await cs(['show', changeId])).stdout, shown, 'also once it is active')

    const listed = async (...more: string[]): Promise<unknown> =>
      (await cs(['deployments', 'prod', '--json', ...more])).json.result['releases']
    const previous = { changeId: old, state: 'replaced', source: { commit: first } }
    const releases = [{ target: 'prod/shop', current: { changeId, state: 'active' }, previous }]
    t.match([await listed(), await listed('--active')], [releases, releases])
    t.match(await cs(['rollback', changeId, '--as', 'carol']), { exit: 0, stdout: /ROLLED_BACK/ })
    const { stdout: table } = await cs(['deployments'])
    t.match(
      table,
      new RegExp(`current .* ${first.slice(0, 8)} .* restored\n.*previous .* rolled-back\n`),
    )
  },
)

await t.test('a single digest is shown with the previous version of its name', async (t) => {
  const digest = (name: string, commit: string): Promise<string> =>
    ask([imageOf(name), '--for', 'prod/till'], commit)
  await approve(await digest('till:6', '6666666'))
  await approve(await digest('printer:2', '2222222'))
  const { stdout } = await cs(['show', await digest('till:7', '7777777')])
  t.match(stdout, /Previous version on prod\/till.*till:6 .*compare\/6666666\.\.\.7777777/s)
})
