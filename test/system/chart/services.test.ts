/** A team's chart with the lines of docs/guides/kubernetes-services.md renders the recipes of cluster/kubernetes. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { parseAllDocuments, stringify } from 'yaml'
import { readRepositoryFile, repositoryRoot } from '../../support/repository.js'
import { run, skip } from './helm.js'

interface Container {
  readonly name: string
  readonly [field: string]: unknown
}

interface Manifest {
  readonly kind: string
  readonly data?: Readonly<Record<string, string>>
  readonly spec?: {
    readonly template: {
      readonly metadata: { readonly annotations?: object }
      readonly spec: {
        readonly containers: readonly Container[]
        readonly [field: string]: unknown
      }
    }
  }
}

const guide = readRepositoryFile('docs/guides/kubernetes-services.md')
const section = guide.slice(guide.indexOf('## Add it to your own Helm chart'))
const [lines = '', execValues = '', agentValues = ''] = [
  ...section.matchAll(/```yaml\n([^]*?)```/g),
].map(([, block]) => block)

const objectsIn = (text: string): Manifest[] =>
  parseAllDocuments(text).flatMap((one) => (one.toJS() as Manifest | null) ?? [])

const recipe = (name: string): Manifest[] =>
  objectsIn(
    readRepositoryFile(`cluster/kubernetes/${name}.yaml`)
      .replaceAll('${COUNTERSIGN_IMAGE}', 'REGISTRY/countersign')
      .replaceAll('${IMAGE}', 'REGISTRY/own'),
  )

/** The Deployment of a recipe as the team had it before, with only these fields of its container. */
function plain(
  name: string,
  fields: readonly string[],
  container: object,
  pod: object = {},
): string {
  const workload = recipe(name).find(({ kind }) => kind === 'Deployment')!
  const { metadata, spec } = workload.spec!.template
  const kept = Object.entries(spec.containers[0]!).filter(([field]) =>
    ['name', 'image', 'ports', 'resources', 'securityContext', ...fields].includes(field),
  )
  const own = {
    automountServiceAccountToken: false,
    securityContext: spec['securityContext'],
    containers: [{ ...Object.fromEntries(kept), ...container }],
    ...pod,
  }
  const template = { metadata, spec: own }
  // Kubernetes reads YAML 1.1, in which `no` is not a text.
  return stringify({ ...workload, spec: { ...workload.spec, template } }, { version: '1.1' })
}

interface Chart {
  readonly workload: string
  readonly recipe?: 'exec' | 'agent'
  readonly files?: Readonly<Record<string, string>>
  readonly set?: string
  /** An API that the Kubernetes cluster has besides the usual ones. */
  readonly api?: string
}

/** Throws what Helm says if it fails. */
function render(
  t: Test,
  { workload, recipe: name = 'exec', files = {}, set, api }: Chart,
): Manifest[] {
  const folder = t.testdir({
    'Chart.yaml': 'apiVersion: v2\nname: own\nversion: 1.0.0\n',
    'values.yaml': name === 'exec' ? execValues : agentValues,
    templates: {
      'workload.yaml': lines
        .replace(/^#.*/m, () => workload)
        .replace('countersign.exec', `countersign.${name}`),
    },
  })
  const library = path.join(repositoryRoot, 'cluster/chart/countersign-service')
  cpSync(library, path.join(folder, 'charts/countersign-service'), { recursive: true })
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(folder, file)), { recursive: true })
    writeFileSync(path.join(folder, file), text)
  }
  const words = ['template', folder, ...(set === undefined ? [] : ['--set', set])]
  if (api !== undefined) words.push('--api-versions', api)
  const { status, stdout, stderr } = run('helm', ...words)
  if (status !== 0) throw new Error(stderr)
  return objectsIn(stdout)
}

/** The chart's names have a prefix, so that they do not collide with the team's. The order of volumes means nothing. */
function comparable(objects: readonly Manifest[]): unknown {
  const text = JSON.stringify(objects)
    .replaceAll('"countersign-files","mountPath"', '"config","mountPath"')
    .replace(/COUNTERSIGN_(?=POD|NAMESPACE)|(?<="name":")countersign-/g, '')
  return JSON.parse(text, (field, value: unknown) => {
    if (field === 'annotations') return undefined
    if (!['volumes', 'volumeMounts', 'env'].includes(field)) return value
    return (value as Container[])
      .filter(({ name }) => name !== 'COUNTERSIGN_ARTIFACT')
      .map((one) => (one.name === 'files' ? { ...one, name: 'config' } : one))
      .sort((a, b) => a.name.localeCompare(b.name))
  })
}

const podOf = (objects: readonly Manifest[]) => objects.at(-1)?.spec?.template
const shop = plain('exec', [], { command: ['./server'] })
const web = {
  recipe: 'agent',
  workload: plain(
    'agent',
    ['command', 'readinessProbe'],
    { volumeMounts: [{ name: 'tmp', mountPath: '/tmp' }] },
    { volumes: [{ name: 'tmp', emptyDir: { medium: 'Memory' } }] },
  ),
  files: Object.fromEntries(
    Object.entries(recipe('agent')[0]?.data ?? {}).map(([name, text]) => [
      `countersign/${name}`,
      text,
    ]),
  ),
} as const
const artifact = { name: 'COUNTERSIGN_ARTIFACT', value: 'REGISTRY/own' }

await t.test('countersign.exec renders exec.yaml', { skip }, (t) => {
  const objects = render(t, { workload: shop })
  t.strictSame(comparable(objects), comparable(recipe('exec')))
  t.match(podOf(objects)?.spec.containers, [{ env: { 2: artifact } }])
  t.end()
})

await t.test(
  'countersign.agent renders agent.yaml, and another plan replaces the pods',
  { skip },
  (t) => {
    const objects = render(t, web)
    t.strictSame(comparable(objects), comparable(recipe('agent')))
    t.match(podOf(objects)?.spec.containers[1], { env: { 2: artifact } })
    const files = { ...web.files, 'countersign/staging/plan.yaml': 'service: other\n' }
    t.strictSame(
      render(t, { ...web, files }),
      objects,
      'the plan of another environment is left out',
    )
    const staging = render(t, { ...web, files, set: 'countersign.plan=countersign/staging' })
    t.strictSame(staging[0]?.data, { 'plan.yaml': 'service: other\n' })
    t.notSame(podOf(staging)?.metadata.annotations, podOf(objects)?.metadata.annotations)
    t.end()
  },
)

await t.test('the copy gets a user id, unless OpenShift assigns one', { skip }, (t) => {
  const workload = plain('exec', [], { command: ['./server'] }, { securityContext: {} })
  const copyIn = (objects: readonly Manifest[]): string =>
    JSON.stringify(podOf(objects)?.spec['initContainers'])
  t.match(copyIn(render(t, { workload })), '"runAsUser":1000')
  t.notMatch(copyIn(render(t, { workload, api: 'security.openshift.io/v1' })), 'runAsUser')
  t.end()
})

await t.test('what the team has stays, and staging gets only its own Secret', { skip }, (t) => {
  const own = {
    name: 'own',
    image: 'REGISTRY/own',
    command: ['./server'],
    args: ['--motto', 'no: #1', '123'],
    env: [{ name: 'NAMESPACE', value: 'no' }],
    readinessProbe: { tcpSocket: { port: 8080 } },
    lifecycle: { preStop: { exec: { command: ['./drain'] } } },
    securityContext: { runAsNonRoot: true, runAsUser: 1000680000 },
  }
  const proxy = { name: 'proxy', image: 'REGISTRY/proxy' }
  const objects = render(t, {
    workload: plain('exec', [], {}, { containers: [proxy, own], securityContext: {} }),
    set: 'countersign.service=shop-staging,countersign.container=own,countersign.ready=false,countersign.args={--serve=7500}',
  })
  const pod = podOf(objects)?.spec
  const { args, command, ...kept } = own
  t.strictSame(pod?.containers[0], proxy)
  t.has(pod?.containers[1], kept)
  t.strictSame((pod?.containers[1]?.['args'] as string[]).slice(5), [
    '--serve=7500',
    '--',
    ...command,
    ...args,
  ])
  t.has(pod?.['initContainers'], [{ securityContext: own.securityContext }])
  const volumes = JSON.stringify(pod?.['volumes'])
  t.match(volumes, '"secretName":"shop-staging-countersign"')
  t.notMatch(
    volumes,
    /shop(?!-staging)|defaultMode/,
    'without fsGroup, the mode 0440 would lock the user out',
  )
  t.end()
})

await t.test('a chart that cannot work is refused with the next step', { skip }, (t) => {
  const two = { containers: [{ name: 'a' }, { name: 'b' }] }
  for (const [chart, text] of [
    [{ workload: plain('exec', [], {}) }, /Give the container shop a command/],
    [{ workload: plain('exec', [], {}, two) }, /Set countersign.container/],
    [{ workload: `${shop}---\nkind: Service` }, /only one object/],
    [{ workload: 'kind: Job' }, /must be a Deployment/],
    [{ workload: shop, set: 'countersign.service=' }, /Set countersign.service/],
    [{ workload: shop, set: 'countersign.health=' }, /Set countersign.health/],
    [{ workload: shop, set: 'countersign.helth=x' }, /countersign.helth is not a value/],
    [{ ...web, files: {} }, /countersign\/plan.yaml/],
  ] as const)
    t.throws(() => render(t, chart), text)
  t.end()
})
