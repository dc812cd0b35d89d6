/** What people and services wait for. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { composeDecision, connect, sign } from '../../../src/client/api/index.js'
import type { BenchPerson } from '../bench-cluster.js'
import { exactCpuMs } from '../cost.js'
import { writerOf } from '../load.js'
import type { Contender, Cost } from './contender.js'
import { hasBrowser, visitReview } from './review-page.js'

/** Yields the name and cost of each step, so that the builds can take turns step by step. */
export type Steps = AsyncGenerator<readonly [name: string, cost: Cost], void>

export interface Task {
  readonly name: string
  readonly steps: (build: Contender) => Steps
}

export function tasksOf(rounds: number): readonly Task[] {
  return [
    { name: 'change', steps: (build) => changeOneValue(build, 3 * rounds) },
    ...(hasBrowser
      ? [{ name: 'page', steps: (build: Contender) => openReview(build, 2 * rounds) }]
      : []),
    { name: 'exec', steps: (build) => startExec(build, 3 * rounds) },
    { name: 'agent', steps: (build) => deliverToFile(build, 10 * rounds) },
    { name: 'file', steps: (build) => importFile(build, 2400, rounds) },
    { name: 'large-file', steps: (build) => importFile(build, 24_000, Math.ceil(rounds / 3)) },
  ]
}

/** The first run of a command fills its code cache. A step with this name is not counted. */
export const warmUp = 'warming up'

const patience = { deadlineMs: 120_000 }

const proposal = ['propose', '--as', 'alice', '--title', 'Measure', '--yes']
const approval = (id: string, person: string): readonly string[] => [
  'approve',
  id,
  '--as',
  person,
  '--yes',
]

async function* changeOneValue(build: Contender, rounds: number): Steps {
  for (let round = 0; round <= rounds; round++) {
    const proposed = await build.measure([...proposal, '--set', `/prod/one/value=${round}`])
    yield [round === 0 ? warmUp : '`propose`, one value', proposed]
    const [changeId = ''] = changeIdsIn(proposed.stdout)
    for (const person of ['bob', 'carol']) {
      const approved = await build.measure(approval(changeId, person))
      yield [round === 0 ? warmUp : '`approve`, one value', approved]
    }
    yield [round === 0 ? warmUp : '`get`', await build.measure(['get', '/prod/one/value'])]
  }
}

async function* openReview(build: Contender, rounds: number): Steps {
  const propose = async (value: number): Promise<readonly string[]> =>
    changeIdsIn((await build.measure([...proposal, '--set', `/prod/page/value=${value}`])).stdout)
  await approveUnseen(build, await propose(1), ['bob', 'carol'])
  const [changeId = ''] = await propose(2)
  let isFirst = true
  for await (const { first, later } of visitReview(build, changeId, rounds + 1)) {
    yield [isFirst ? warmUp : 'the review page, first visit', first]
    yield [isFirst ? warmUp : 'the review page, later visits', later]
    isFirst = false
  }
}

function changeIdsIn(printed: string): readonly string[] {
  const ids = [...printed.matchAll(/^change ([0-9a-f]{32}) /gm)].map(([, id = '']) => id)
  if (ids.length === 0) throw new Error(`No change was proposed:\n${printed}`)
  return ids
}

async function* startExec(build: Contender, rounds: number): Steps {
  const client = await clientOf(build)
  try {
    const people = await build.people()
    for (let change = 0; change < 20; change++) {
      const write = await writerOf(people, client, `/prod/exec/NAME_${change}`)
      await write(change)
    }
  } finally {
    client.close()
  }
  for (let round = 0; round <= rounds; round++) {
    const ran = await build.measure(['exec', '/prod/exec/', '--', 'sh', '-c', 'test $NAME_19 = 19'])
    yield [round === 0 ? warmUp : '`exec`, values of 20 changes', ran]
  }
}

async function* importFile(build: Contender, count: number, rounds: number): Steps {
  // A small file warms up the commands as well as a large one.
  for await (const [, cost] of importOnce(build, 100, `warm-${count}`)) yield [warmUp, cost]
  for (let round = 0; round < rounds; round++) yield* importOnce(build, count, `s${count}-${round}`)
}

async function* importOnce(build: Contender, count: number, service: string): Steps {
  const size = `${count.toLocaleString('en')} values`
  const file = path.join(build.folder, `${service}.yaml`)
  const place = [file, '--below', `/prod/${service}/`]
  const importing = ['import', ...place, '--as', 'alice', '--yes']
  await writeFile(file, settingsText(count))
  const imported = await build.measure(importing)
  yield [`\`import\`, ${size}`, imported]

  // A large import has many parts. The last one is measured, because it has the most values around it.
  const parts = changeIdsIn(imported.stdout)
  const last = parts.at(-1) ?? ''
  await approveUnseen(build, parts.slice(0, -1), ['bob', 'carol'])
  await approveUnseen(build, [last], ['bob'])
  yield [`\`approve\` of its last change, ${size}`, await build.measure(approval(last, 'carol'))]
  yield [`\`drift\`, ${size}`, await build.measure(['drift', ...place])]
  yield [`\`exec\`, ${size}`, await build.measure(['exec', `/prod/${service}/`, '--', 'true'])]
  await writeFile(file, settingsText(count).replace('limit_0: 0', 'limit_0: 1'))
  yield [`\`import\` of one edit, ${size}`, await build.measure(importing)]
}

/** Approves through the library, which shows no review and so takes little of the run's time. */
async function approveUnseen(
  build: Contender,
  changeIds: readonly string[],
  people: readonly BenchPerson[],
): Promise<void> {
  const { clusterId, signers } = await build.people()
  const client = await clientOf(build)
  try {
    for (const changeId of changeIds) {
      const { value: change } = await client.getChange(changeId, patience)
      for (const person of people) {
        const head = { clusterId, person, keyId: signers[person].keyId }
        const decision = composeDecision({ ...head, decision: 'approve', change })
        await client.decide(sign(decision, signers[person]), patience)
      }
    }
  } finally {
    client.close()
  }
}

/** Returns YAML with sections of 20 settings, which are numbers, switches and texts. */
function settingsText(count: number): string {
  return Array.from({ length: count }, (_, n) => {
    const section = n % 20 === 0 ? `part_${n / 20}:\n` : ''
    const settings = [`limit_${n}: ${n}`, `enabled_${n}: true`, `label_${n}: text ${n}`]
    return `${section}  ${settings[n % settings.length] ?? ''}\n`
  }).join('')
}

const fileWithinMs = 60_000

/** The wall time begins with the answer to the last approval. The nodes' time is that of the whole change. */
async function* deliverToFile(build: Contender, rounds: number): Steps {
  const key = '/prod/agent/value'
  const inFolder = (name: string): string => path.join(build.folder, name)
  await writeFile(inFolder('template'), `{{ ${key} or 0 }}\n`)
  await writeFile(
    inFolder('agent.yaml'),
    'service: agent\nfiles: [{template: template, to: made}]\n',
  )
  const client = await clientOf(build)
  const agent = spawn(process.execPath, [build.program, 'agent', inFolder('agent.yaml')], {
    env: { ...process.env, ...build.environment },
    stdio: 'ignore',
  })
  const exited = once(agent, 'exit')
  const written = async (value: number): Promise<void> => {
    const deadline = performance.now() + fileWithinMs
    while (Number.parseInt(await readFile(inFolder('made'), 'utf8').catch(() => '')) !== value) {
      if (performance.now() > deadline) throw new Error(`The agent did not write ${value}.`)
      await delay(1)
    }
  }
  try {
    const write = await writerOf(await build.people(), client, key)
    for (let value = 1; value <= rounds + 1; value++) {
      const nodesBefore = await build.nodesCpuMsWhenQuiet()
      const ownBefore = exactCpuMs(agent.pid ?? 0)
      await write(value)
      const beganMs = performance.now()
      await written(value)
      const wallMs = performance.now() - beganMs
      const nodesCpuMs = (await build.nodesCpuMsWhenQuiet()) - nodesBefore
      const ownCpuMs = exactCpuMs(agent.pid ?? 0) - ownBefore
      const name = value === 1 ? warmUp : "from the last approval to a service's file"
      yield [name, { wallMs, ownCpuMs, nodesCpuMs }]
    }
  } finally {
    client.close()
    agent.kill()
    await exited
  }
}

async function clientOf(build: Contender): Promise<ReturnType<typeof connect>> {
  const { nodes, ca } = build.running.file
  const { clusterId, signers } = await build.people()
  const readAs = { clusterId, person: 'alice', signer: signers.alice }
  return connect({
    addresses: nodes.map((node) => node.client),
    ca,
    ...(build.access && { readAs }),
  })
}
