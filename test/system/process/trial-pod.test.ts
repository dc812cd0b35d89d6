// @slow
/** The command of cluster/kubernetes/trials.yaml tries changes with only the files that its pod mounts. */
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { readManifests } from '../../../cluster/harness/admission-webhook.js'
import { loopbackHosts } from '../../../cluster/harness/loopback.js'
import { membersOf } from '../../../src/base/unknown-json.js'
import { skipWithoutBubblewrap as skip } from '../../support/bubblewrap.js'
import { openHomes, wordsOf, type Started } from './homes.js'

interface PodSpec {
  readonly containers: readonly [{ readonly args: readonly string[] }]
  readonly volumes: readonly [{ readonly secret: { readonly items: readonly { path: string }[] } }]
}

const deployment = readManifests('trials.yaml', '').find(({ kind }) => kind === 'Deployment')
const { template } = membersOf(membersOf(deployment)['spec'])
const pod = membersOf(template)['spec'] as PodSpec

const homes = await openHomes(t)
const at = (who: string, ...names: string[]): string => path.join(homes.folderOf(who), ...names)
const start = (who: string, line: string): Started =>
  homes.start(who, wordsOf(`${line} --dir c --yes --timeout 60s`))
const opened = /\b([0-9a-f]{8,32}) +OPEN/

async function approve(proposing: Started): Promise<void> {
  const id = await proposing.says(opened)
  for (const who of ['bob', 'carol']) await start('team', `approve ${id} --as ${who}`).ended
}

const propose = (mode: string): Started =>
  start('team', `propose --set /prod/shop/MODE=${mode} --title Mode --as alice`)

/** Lays the files out as the kubelet does with a Secret. */
function mountSecret(): string {
  for (const item of pod.volumes[0].secret.items) {
    const file = at('mount', '..1', item.path)
    mkdirSync(path.dirname(file), { recursive: true })
    writeFileSync(file, readFileSync(at('shop', 'c', item.path)), { mode: 0o444 })
  }
  symlinkSync('..1', at('mount', '..data'))
  for (const name of readdirSync(at('mount', '..1')))
    symlinkSync(`..data/${name}`, at('mount', name))
  // Root may write anywhere, so files stand in the way of the folders for state.
  for (const file of [at('mount', 'cache'), at('pod', '.local')]) writeFileSync(file, '')
  return at('mount')
}

const server = `#!${process.execPath}
if (process.env.MODE === 'wrong') process.exit(3)
require('node:http').createServer((_, answer) => answer.end()).listen(8080, '127.0.0.1')
`

await t.test(
  'the public files and the trial key are enough to try changes',
  { skip },
  async (t) => {
    await start('team', `init --example --node node-1=${loopbackHosts(1).join()}`).ended
    homes.start('team', wordsOf('node --config c/nodes/node-1/node.json'))
    await approve(propose('slow'))
    const invite = start('team', 'invite shop --reads /prod/shop/ --as alice')
    const join = start('shop', await invite.says(/(join cs1\S+)\s/))
    await approve(invite)
    await join.ended
    const folder = mountSecret()

    writeFileSync(at('pod', 'server'), server, { mode: 0o755 })
    const exec = homes.start(
      'pod',
      pod.containers[0].args.map((word) => word.replace('/cluster', folder)),
    )
    const verdictOn = async (mode: string): Promise<string> => {
      const id = (await propose(mode).says(opened)).slice(0, 8)
      return exec.says(new RegExp(`trial of ${id} revision 1: (.*)\n`))
    }
    t.match(await verdictOn('fast'), 'shop starts with this')
    t.match(await verdictOn('wrong'), 'shop does not start with this')
    await exec.kill('SIGTERM')

    const plan = {
      service: 'shop',
      files: [{ from: '/prod/shop/MODE', to: 'mode' }],
      check: { name: 'mode', run: ['grep', '-qv', 'wrong', 'mode'] },
      trial: true,
    }
    writeFileSync(at('image', 'plan.yaml'), JSON.stringify(plan))
    const agent = homes.start('pod', [
      'agent',
      at('image', 'plan.yaml'),
      '--check',
      '--once',
      '--json',
      `--dir=${folder}`,
    ])
    const { text } = await agent.ended
    for (const outcome of ['pass', 'fail']) t.match(text, `"outcome":"${outcome}"`)
  },
)
