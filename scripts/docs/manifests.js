/**
 * Renders the plain manifests of cluster/kubernetes/ from the Helm chart, so that they have one source. It needs `helm`.
 * `node scripts/docs/manifests.js [FOLDER]` writes them, and a test compares them.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { format } from 'oxfmt'

const root = path.resolve(import.meta.dirname, '..', '..')
const style = JSON.parse(readFileSync(path.join(root, '.oxfmtrc.json'), 'utf8'))
const digest = `sha256:${'0'.repeat(64)}`
const image = `IMAGE@${digest}`
const settings = [
  `image.repository=IMAGE,image.digest=${digest}`,
  'backup.enabled=true,edge.enabled=true,loadBalancer.enabled=true',
  'admission.enabled=true,admission.register=true,admission.ca=CA_BUNDLE,admission.apiServers={API_SERVERS}',
]

/** For each file: its template, how it names the image, and the comment at its top. */
const manifests = {
  'countersign.yaml': [
    'nodes.yaml',
    'countersign',
    'Three nodes on Kubernetes. How to create the cluster: docs/operating/kubernetes-nodes.md#without-helm.',
  ],
  'load-balancer.yaml': [
    'load-balancer.yaml',
    'countersign',
    'One address for laptops and pipelines outside Kubernetes. List only your own networks in it.',
  ],
  'backup.yaml': [
    'backup.yaml',
    'countersign',
    'A verified backup every hour. How to make its key, and how to restore: docs/operating/backup.md#kubernetes.',
  ],
  'edge.yaml': [
    'edge.yaml',
    '${COUNTERSIGN_IMAGE}',
    'Two edges, from which new pods can start while the nodes are down. How to install them: docs/guides/kubernetes-services.md.',
  ],
  'admission.yaml': [
    'admission.yaml',
    '${IMAGE}',
    'The admission webhook: two replicas, each with its own verified copy. It does nothing until',
    'admission-webhook.yaml registers it. How to install both: docs/operating/kubernetes-admission.md#install.',
    'Write access to this namespace is enough to replace the webhook. Give it only to cluster administrators.',
  ],
  'admission-webhook.yaml': [
    'admission-webhook.yaml',
    '${IMAGE}',
    'Makes the API server ask the webhook of admission.yaml. Apply it last: docs/operating/kubernetes-admission.md#install.',
    'A cluster administrator can edit or delete this object, and Kubernetes asks no webhook about that.',
  ],
}

for (const [name, [template, shownImage, ...head]] of Object.entries(manifests)) {
  const words = ['template', 'countersign', 'cluster/chart/countersign', '--kube-version=1.30.0']
  const rendered = execFileSync(
    'helm',
    [...words, `--show-only=templates/${template}`, ...settings.flatMap((one) => ['--set', one])],
    { cwd: root, encoding: 'utf8', stdio: 'pipe' },
  )
  const objects = rendered
    .replace(/^# Source: .*\n/gm, '')
    .replace(/^---\n/, '')
    .replaceAll(`"${image}"`, shownImage)
    .replaceAll(image, shownImage)
    .replaceAll('"API_SERVERS"', '${API_SERVERS}')
    .replaceAll(btoa('CA_BUNDLE'), '${CA_BUNDLE}')
  const made = `Made from cluster/chart/countersign/templates/${template} by scripts/docs/manifests.js.`
  const text = [...head, made].map((line) => `# ${line}\n`).join('') + objects
  const file = path.join(root, 'cluster/kubernetes', name)
  const { code, errors } = await format(file, text, style)
  if (errors.length > 0) throw new Error(`${name}: ${errors[0].message}`)
  writeFileSync(path.join(process.argv[2] ?? path.dirname(file), name), code)
}
