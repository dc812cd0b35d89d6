/** What Helm renders from the nodes' chart. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { parse, parseAllDocuments } from 'yaml'
import { listOf, membersOf, textOf } from '../../../src/base/unknown-json.js'
import { limits } from '../../../src/core/approval/index.js'
import { readRepositoryFile, repositoryRoot } from '../../support/repository.js'
import { run, skip } from './helm.js'

const chart = 'cluster/chart/countersign'

const everything = [
  `image.digest=sha256:${'a'.repeat(64)},image.pullSecrets={pull}`,
  `url=https://page.example.com,invitation=cs1${'a'.repeat(90)},loginSecret=login`,
  'ingress.tlsSecret=tls,loadBalancer.enabled=true,backup.enabled=true,monitoring.enabled=true',
  'edge.enabled=true,edge.as=edge,storage.className=fast,nodeSelector.pool=system',
  'courier.enabled=true,courier.follows.eu=us-courier,courier.follows.open=',
  'admission.enabled=true,admission.register=true,admission.ca=CA,admission.as=hook,admission.apiServers={10.0.0.0/28}',
]
const settingsOf = (settings: readonly string[]): string[] =>
  ['image.repository=registry.example.com/cs', ...settings].flatMap((one) => ['--set', one])
const template = (settings: readonly string[], release = 'cs', ...more: readonly string[]) =>
  run(
    'helm',
    'template',
    release,
    chart,
    '-n',
    'space',
    '--kube-version=1.30.0',
    ...settingsOf(settings),
    ...more,
  )

const objectsIn = (text: string): readonly unknown[] =>
  parseAllDocuments(text).flatMap((document) => (document.toJS() as object | null) ?? [])

function render(...settings: readonly string[]): readonly unknown[] {
  const { status, stdout, stderr } = template(settings)
  if (status !== 0) throw new Error(stderr)
  return objectsIn(stdout)
}

const at = (value: unknown, names: string): unknown =>
  names
    .split('.')
    .reduce<unknown>((part, name) => (part as Record<string, unknown> | undefined)?.[name], value)
const ofKind = (objects: readonly unknown[], kind: string): readonly unknown[] =>
  objects.filter((one) => at(one, 'kind') === kind)
const named = (objects: readonly unknown[], kind: string, name: string): unknown =>
  ofKind(objects, kind).find((one) => at(one, 'metadata.name') === name)
const podsIn = (objects: readonly unknown[]): readonly unknown[] =>
  objects.flatMap((one) =>
    at(one, 'kind') === 'Pod'
      ? one
      : (at(one, 'spec.jobTemplate.spec.template') ?? at(one, 'spec.template') ?? []),
  )
const containersOf = (pod: unknown): readonly unknown[] => [
  ...listOf(at(pod, 'spec.initContainers')),
  ...listOf(at(pod, 'spec.containers')),
]
const selects = (selector: unknown, object: unknown): boolean =>
  Object.entries(membersOf(selector)).every(
    ([label, value]) => membersOf(at(object, 'metadata.labels'))[label] === value,
  )

await t.test('it passes helm lint, and renders the same each time', { skip }, (t) => {
  for (const settings of [[], everything]) {
    const { status, stdout } = run('helm', 'lint', '--strict', chart, ...settingsOf(settings))
    t.equal(status, 0, stdout)
  }
  t.same(render(...everything), render(...everything))
  const templates = readdirSync(path.join(repositoryRoot, chart, 'templates'))
  for (const name of templates)
    t.notMatch(
      readRepositoryFile(`${chart}/templates/${name}`),
      /\b(lookup|now|rand\w+|uuidv4|gen\w+)\b[^{}]*}}|\.Release\.(Is|Rev)/,
      name,
    )
  t.end()
})

await t.test('the released manifests are what it renders', { skip }, (t) => {
  const folder = t.testdir()
  const { status, stderr } = run(process.execPath, 'scripts/docs/manifests.js', folder)
  t.equal(status, 0, stderr)
  t.equal(readdirSync(folder).length, 6)
  for (const name of readdirSync(folder)) {
    const made = objectsIn(readFileSync(path.join(folder, name), 'utf8'))
    const released = objectsIn(readRepositoryFile(`cluster/kubernetes/${name}`))
    t.same(
      new Set(released),
      new Set(made),
      `${name}; to update it: node scripts/docs/manifests.js`,
    )
  }
  t.end()
})

await t.test('every pod is restricted, bounded, and has no rights in Kubernetes', { skip }, (t) => {
  const pods = podsIn(render(...everything))
  t.equal(pods.length, 9)
  for (const pod of pods) {
    t.match(at(pod, 'spec'), {
      automountServiceAccountToken: false,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 1000,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      imagePullSecrets: [{ name: 'pull' }],
      nodeSelector: { pool: 'system' },
    })
    for (const container of containersOf(pod)) {
      t.match(container, {
        image: /^registry.example.com\/cs@sha256:a+$/,
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        },
        resources: { requests: { cpu: /./ }, limits: { memory: /./ } },
      })
    }
  }
  t.notMatch(template(['userId=0']).stdout, /runAsUser|fsGroup:/, 'OpenShift assigns the ids')
  t.end()
})

await t.test('the ingress has a certificate, and a health check of the relay', { skip }, (t) => {
  const url = 'url=https://page.example.com'
  const hosts = ['page.example.com']
  const tlsOf = (settings: readonly string[], ...more: readonly string[]): unknown =>
    at(named(objectsIn(template(settings, 'cs', ...more).stdout), 'Ingress', 'cs'), 'spec.tls')
  const openShift = '--api-versions=route.openshift.io/v1'
  t.strictSame(tlsOf([url]), [{ hosts }])
  t.strictSame(tlsOf([url], openShift), [{}])
  t.strictSame(tlsOf([url, 'ingress.tlsSecret=tls'], openShift), [{ hosts, secretName: 'tls' }])
  const relay = named(render(...everything), 'Deployment', 'cs-founding')
  t.equal(at(relay, 'spec.template.spec.containers.0.readinessProbe.httpGet.path'), '/healthz')
  t.end()
})

await t.test('it can be a conditional subchart, and ignores tainted machines', { skip }, (t) => {
  const nodes = named(render('enabled=true'), 'StatefulSet', 'cs')
  t.match(at(nodes, 'spec.template.spec.topologySpreadConstraints.0'), {
    topologyKey: 'kubernetes.io/hostname',
    nodeTaintsPolicy: 'Honor',
  })
  t.end()
})

await t.test('the ingress, the Services and the monitors lead to ports of pods', { skip }, (t) => {
  const objects = render(...everything)
  const services = ofKind(objects, 'Service')
  for (const service of services) {
    const [pod, ...others] = podsIn(objects).filter((one) =>
      selects(at(service, 'spec.selector'), one),
    )
    const ports = containersOf(pod).flatMap((one) => listOf(at(one, 'ports')).map(membersOf))
    t.same(others, [], textOf(at(service, 'metadata.name')))
    for (const { port, targetPort = port } of listOf(at(service, 'spec.ports')).map(membersOf))
      t.ok(ports.some(({ name, containerPort }) => [name, containerPort].includes(targetPort)))
  }
  const hasPort = (service: unknown, port: unknown): boolean =>
    listOf(at(service, 'spec.ports')).some((one) => at(one, 'name') === port)
  const paths = listOf(at(named(objects, 'Ingress', 'cs'), 'spec.rules.0.http.paths'))
  t.same(
    paths.map((one) => at(one, 'path')),
    ['/founding/', '/'],
  )
  for (const backend of paths.map((one) => at(one, 'backend.service')))
    t.ok(hasPort(named(objects, 'Service', textOf(at(backend, 'name'))), at(backend, 'port.name')))
  const monitors = ofKind(objects, 'ServiceMonitor')
  for (const monitor of monitors) {
    const found = services.filter((one) => selects(at(monitor, 'spec.selector.matchLabels'), one))
    t.same(
      found.map((one) => hasPort(one, at(monitor, 'spec.endpoints.0.port'))),
      [true],
      'each is scraped once',
    )
  }
  const alerts = readRepositoryFile('cluster/monitoring/alerts.yml')
  t.same(
    monitors.map((one) => at(one, 'spec.endpoints.0.relabelings.0.replacement')).sort(),
    [...new Set(alerts.match(/(?<=job=")[\w-]+/g))].sort(),
  )
  t.same(at(named(objects, 'PrometheusRule', 'cs'), 'spec'), parse(alerts))
  t.same(membersOf(at(named(objects, 'ConfigMap', 'cs-dashboard'), 'data')), {
    'countersign.json': readRepositoryFile('cluster/monitoring/dashboard.json'),
  })
  t.end()
})

await t.test("the nodes' variables are keys of their configuration", { skip }, (t) => {
  const variables = listOf(
    at(named(render(...everything), 'StatefulSet', 'cs'), 'spec.template.spec.containers.0.env'),
  )
  const known = [
    ...readRepositoryFile('docs/reference/configuration.md').matchAll(/^\| `([\w.]+)`/gm),
  ].map(([, key = '']) => `COUNTERSIGN_${key.replace(/\.|(?=[A-Z])/g, '_').toUpperCase()}`)
  t.equal(variables.length, 4)
  for (const variable of variables)
    t.ok(known.includes(textOf(at(variable, 'name'))), JSON.stringify(variable))
  t.end()
})

await t.test('neither the invitation nor the number of pods restarts a node', { skip }, (t) => {
  const podOf = (...settings: readonly string[]): unknown =>
    at(named(render(...everything, ...settings), 'StatefulSet', 'cs'), 'spec.template')
  t.same(podOf('invitation=,replicas=5'), podOf())
  t.notMatch(template([...everything, 'invitation=']).stdout, /kind: Secret|relay\.js/)
  t.end()
})

await t.test('wrong values are refused with their name', { skip }, (t) => {
  for (const [settings, message] of [
    ['image.repository=', /Set image.repository/],
    ['replica=5', /replica/],
    ['replicas=0', /replicas/],
    [`replicas=${limits.votersMax + 1}`, /replicas/],
    ['url=page.example.com', /url/],
    ['url=https://example.com/countersign', /url/],
    ['invitation=INVITATION', /invitation/],
    ['edge.as=a b', /edge.as/],
    ['courier.enabled=true', /Set courier.follows/],
    ['admission.enabled=true', /Set admission.apiServers/],
    [
      'admission.enabled=true,admission.apiServers={10.0.0.0/28},admission.register=true,admission.ca=CA',
      /Set image.digest/,
    ],
  ] as const)
    t.match(template([settings]), { status: 1, stderr: message }, settings)
  t.match(template([], 'with.dots').stderr, /Give the release a name/)
  t.end()
})
