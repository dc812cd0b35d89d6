/** The manifests for services and edges, with a real kube-apiserver and its controllers. */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { findProgram, KubernetesApi } from '../../../cluster/testing/harness/kubernetes-api.js'
import { listOf } from '../../../src/base/unknown-json.js'
import { readRepositoryFile } from '../../support/repository.js'

const api = await KubernetesApi.start({ serviceAccounts: true })
t.teardown(() => api.stop())
api.runControllers(['deployment', 'replicaset', 'statefulset', 'serviceaccount'])

const labels = {
  'pod-security.kubernetes.io/enforce': 'restricted',
  'pod-security.kubernetes.io/warn': 'restricted',
}

for (const [name, replicas] of Object.entries({ exec: 3, agent: 3, edge: 2 })) {
  await t.test(`a restricted namespace admits the pods of ${name}.yaml`, async (t) => {
    await api.create('/api/v1/namespaces', { metadata: { name, labels } })
    const file = path.join(api.directory, `${name}.yaml`)
    const text = readRepositoryFile(`cluster/kubernetes/${name}.yaml`)
    writeFileSync(file, text.replace(/\$\{\w*IMAGE\}/g, 'registry.example/image:1'))
    const { stderr } = await promisify(execFile)(findProgram('kubectl'), [
      `--kubeconfig=${api.kubeconfig}`,
      `--cache-dir=${api.directory}`,
      `--namespace=${name}`,
      'apply',
      '--validate=strict',
      `--filename=${file}`,
    ])
    t.equal(stderr, '', 'there is no warning')
    const pods = async (): Promise<readonly unknown[]> =>
      listOf((await api.request('GET', `/api/v1/namespaces/${name}/pods`)).body['items'])
    await api.until('the pods', async () => (await pods()).length === replicas)
    t.notMatch(JSON.stringify(await pods()), 'serviceAccountToken')
  })
}
