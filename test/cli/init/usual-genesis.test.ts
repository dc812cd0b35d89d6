// @integration
/** A founder's `join` sums genesis up only if the summary hides nothing. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import type { Genesis } from '../../../src/core/approval/index.js'
import { briefGenesisLines } from '../../../src/cli/init/summary.js'
import { genesisLines } from '../../../src/cli/present/genesis-sheet.js'
import { readClusterDirectory } from '../../../src/client/api/index.js'
import { genesisKey, makeKeyRequest, noCluster } from '../../../src/tasks/provisioning/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { fitsOneScreen } from '../../support/screen.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
const founders = ['alice', 'bob', 'carol', 'dave']
for (const person of founders) {
  const holder = { clusterId: noCluster, person, nowMs: Date.now() }
  const request = await makeKeyRequest(holder, generateSigner(), ['approve', 'propose'])
  await writeFile(path.join(workingDirectory, `${person}.json`), JSON.stringify(request))
}

async function founded(folder: string, options: string): Promise<Genesis> {
  const people = founders.flatMap((id) => ['--person', `${id}.json`])
  await run(['init', '--dir', folder, '--yes', ...people, ...options.split(' ')], {
    workingDirectory,
  })
  return (await readClusterDirectory(path.join(workingDirectory, folder))).genesis
}

const usual = await founded(
  'all',
  '--stages --pipelines --emergencies --low-risk /staging/** --low-risk /dev/**',
)

await t.test('what init makes is summed up on one screen', async (t) => {
  for (const genesis of [
    usual,
    await founded('wide', '--path /** --approvals 3 --no-emergencies'),
  ]) {
    const lines = briefGenesisLines(genesis)
    t.match(lines[0], /^Rules /)
    t.ok(fitsOneScreen(lines), lines.join('\n'))
  }
})

await t.test('founders see that a pipeline may need one human, and can decline that', async (t) => {
  t.match(
    briefGenesisLines(usual).join('\n'),
    /a pipeline change .*\/deployments\/staging\/.* with 1 approval/,
  )
  const genesis = await founded(
    'declined',
    '--pipelines --low-risk /staging/ --no-low-risk-pipelines',
  )
  t.same(genesis.floor, { config: 2, sys: 2, lowRisk: ['/staging/**'] })
  t.match(briefGenesisLines(genesis)[0], /^Rules /)
})

await t.test('the summary promises hotfixes only if genesis has their rule', (t) => {
  const older = { ...usual, policies: usual.policies.filter(({ name }) => name !== 'hotfixes') }
  t.match(briefGenesisLines(usual).join('\n'), /revoke for 1h\n +in an emergency/)
  t.match(briefGenesisLines(usual).join('\n'), 'production waits until 15m after')
  t.match(briefGenesisLines(older).join('\n'), /Read all of it/)
  t.end()
})

await t.test('anything else is shown whole', (t) => {
  const replacing = (old: string, text: string) =>
    JSON.parse(JSON.stringify(usual).replace(old, text)) as Genesis
  const edits: Record<string, Genesis> = {
    'an older level': { ...usual, featureLevel: 18 },
    'a second key': {
      ...usual,
      keys: [...usual.keys, genesisKey('alice', generateSigner(), ['approve', 'propose'])],
    },
    'another service': {
      ...usual,
      people: [...usual.people, { id: 'x', kind: 'service', displayName: 'X', status: 'active' }],
    },
    'a wider exception': { ...usual, floor: { ...usual.floor, lowRisk: ['/prod/**'] } },
    'another limit': { ...usual, riskTimeout: '1s' },
    'another use of a key': replacing('["analyse"]', '["analyse","propose"]'),
    'a founder outside the group': replacing('"carol","dave"]', '"carol"]'),
    'a longer rollback': replacing('"for":"15m"', '"for":"7d"'),
    'a node without a vote': replacing('"voter"', '"learner"'),
  }
  for (const [name, genesis] of Object.entries(edits)) {
    t.match(briefGenesisLines(genesis).join('\n'), genesisLines(genesis).join('\n'), name)
  }
  t.end()
})
