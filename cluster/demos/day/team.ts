/** Sets up the team of the working day: four operators, a developer, a pipeline and twelve services. */
import { cp } from 'node:fs/promises'
import path from 'node:path'
import type { Json } from '../../../src/core/signing/index.js'
import { ProcessCluster } from '../../testing/harness/process-cluster.js'
import { runProgram } from '../../testing/harness/program.js'
import { approve, run } from '../../testing/outages/shop-cluster.js'

export const services = [
  'shop',
  'cart',
  'login',
  'search',
  'billing',
  'mail',
  'stock',
  'reviews',
  'images',
  'shipping',
  'returns',
  'help',
] as const

/** An artifact stands in staging for a second here, where a team would ask for minutes. */
const rules = [
  {
    id: 'staging-first',
    paths: ['/deployments/prod/**'],
    promote: { from: '/deployments/staging/', to: '/deployments/prod/', stood: '1s' },
  },
  {
    id: 'stages',
    paths: ['/prod/**'],
    bake: { for: '15m', overlap: 'allow', reports: { from: ['reporters'] } },
    stages: [
      { share: 10, bake: '5m' },
      { share: 100, bake: '15m' },
    ],
  },
]

/** Creates a public cluster that leaves the stages to the team. `prepare` is called before the nodes first start. */
export function foundCluster(
  prepare?: (directory: string) => Promise<void>,
): Promise<ProcessCluster> {
  return ProcessCluster.open({
    initOptions: async (folder) => {
      const people: string[] = []
      for (const name of ['alice', 'bob', 'carol', 'dave']) {
        const file = path.join(folder, 'keys', name)
        const made = await runProgram(['key', 'new', name, '--out', `${file}.key.pem`, '--yes'])
        if (made.code !== 0) throw new Error(made.stderr)
        people.push(`--person=${file}.key-request.json`)
      }
      return [
        ...people,
        '--public',
        '--no-stages',
        '--low-risk=/staging/**',
        '--pipelines',
        '--yes',
      ]
    },
    prepare: async (directory) => {
      await cp(path.join(directory, '..', 'keys'), path.join(directory, 'people'), {
        recursive: true,
      })
      await prepare?.(directory)
    },
  })
}

export async function setUpTeam(harness: ProcessCluster): Promise<void> {
  await addPerson(harness, 'erin')
  await addPerson(harness, 'pipeline', '--kind=agent', '--sponsor=alice', '--scope=/deployments/**')
  await harness.carry('Groups', {
    '/sys/groups/developers': {
      name: 'developers',
      purpose: 'Write the services',
      members: ['erin'],
    },
    '/sys/groups/on-call': { name: 'on-call', purpose: 'Answer the pager', members: ['dave'] },
  })
  const settings = services.flatMap((name): [string, Json][] => [
    [`/prod/${name}/new_checkout`, true],
    [`/prod/${name}/replicas`, 3],
    [`/prod/${name}/log_level`, 'info'],
  ])
  await harness.carry('First settings', Object.fromEntries(settings))
  await harness.carry('Staging and stages', { '/sys/policies/careful': { format: 1, rules } })
}

async function addPerson(
  harness: ProcessCluster,
  name: string,
  ...options: readonly string[]
): Promise<void> {
  const request = path.join(harness.directory, 'people', `${name}.key-request.json`)
  await run(harness, 'key', 'new', '--as', name, '--uses', 'propose')
  await approve(
    harness,
    await run(harness, 'person', 'add', name, '--as=alice', '--key-file', request, ...options),
  )
  await run(harness, 'key', 'ack', '--as', name)
}
