/** The manual's kubectl commands for the nodes and their backup, with a real kube-apiserver and its controllers. */
import { execFile } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { findProgram, KubernetesApi } from '../../../cluster/testing/harness/kubernetes-api.js'
import { readRepositoryFile, repositoryRoot } from '../../support/repository.js'

const api = await KubernetesApi.start({ serviceAccounts: true })
t.teardown(() => api.stop())
api.runControllers(['serviceaccount', 'statefulset', 'job', 'deployment', 'replicaset'])

const cwd = t.testdir({
  cluster: t.fixture('symlink', path.join(repositoryRoot, 'cluster')),
  '.countersign': { 'cluster.json': 'new', 'ca.pem': 'new' },
  'backup-key': {
    'cluster.json': 'old',
    'ca.pem': 'old',
    'genesis.json': 'genesis',
    people: { 'backup.key.pem': 'key' },
  },
})
const env = {
  HOME: api.directory,
  KUBECONFIG: api.kubeconfig,
  PATH: path.dirname(findProgram('kubectl')),
  id: 'countersign-0',
}
const run = (line: string) => promisify(execFile)('/bin/sh', ['-c', line], { cwd, env })
const get = async (what: string): Promise<string> =>
  (await run(`kubectl get -n countersign ${what}`)).stdout.trim()

const manual = ['kubernetes-nodes', 'backup', 'upgrading']
  .map((page) => readRepositoryFile(`docs/operating/${page}.md`))
  .join('')
  .replaceAll('\\\n', '')

await t.test('the commands work in a namespace that admits only restricted pods', async (t) => {
  const [namespace = '', ...others] =
    manual.match(/^ *kubectl ((create|apply|set|patch) .*|scale .*=1 .*)$/gm) ?? []
  await run(namespace)
  for (const mode of ['enforce', 'warn'])
    await run(`kubectl label namespace countersign pod-security.kubernetes.io/${mode}=restricted`)
  for (const line of others) t.equal((await run(line)).stderr, '', line)
  await api.until(
    'three nodes, a backup and its reader',
    async () => (await get('pods -o name')).split('\n').length === 5,
  )
})

await t.test(
  'the pods have the names that init is given, and only nodes get their traffic',
  async (t) => {
    const name = '{.spec.hostname}.{.spec.subdomain}.{.metadata.namespace}.svc'
    const given = manual.match(/(?<=--node countersign-\d=)\S+/g)?.join(' ')
    for (const service of ['countersign', 'countersign-client', 'countersign-external']) {
      const selector = (await get(`service ${service} -o wide`)).split(' ').at(-1) ?? ''
      await api.until(
        `the pods of ${service}`,
        async () =>
          (await get(`pods -l ${selector} -o jsonpath='{range .items[*]}${name} {end}'`)) === given,
      )
    }
    t.equal(
      await get("service countersign-external -o jsonpath='{.spec.ports[*].port}'"),
      '7200',
      'only the client port leads outside',
    )
  },
)

await t.test('new public files leave the key in the Secret', async (t) => {
  t.same(JSON.parse(await get("secret countersign-backup -o jsonpath='{.data}'")), {
    'backup.key.pem': btoa('key'),
    'genesis.json': btoa('genesis'),
    'cluster.json': btoa('new'),
    'ca.pem': btoa('new'),
  })
})

await t.test("only the backup's group can read its key", async (t) => {
  const fields = '{..secret.defaultMode} {..fsGroup} {..runAsGroup}'
  t.equal(await get(`job first-backup -o jsonpath='${fields}'`), [0o440, 1000, 1000].join(' '))
})
