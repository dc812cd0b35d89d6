/**
 * `npm run bench -- --admission`: measures how long a pod waits for the webhook, one at a time and 100 at once.
 * Requests go directly over TLS, and through a real kube-apiserver. The same API server without the webhook is the
 * baseline.
 */
import https from 'node:https'
import { registerWebhook, runWebhook } from '../../../cluster/testing/harness/admission-webhook.js'
import { KubernetesApi } from '../../../cluster/testing/harness/kubernetes-api.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import {
  approvalsOf,
  imageOf,
  pod,
  post,
  reviewBody,
} from '../../daemons/kubernetes/admission/objects.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores, cpuSeconds, percentile, residentMiB } from '../cost.js'

const full = { approvals: 1000, direct: 5000, throughApi: 2000 }
const quick = { approvals: 100, direct: 2000, throughApi: 300 }
const approvalsOfChange = 100
/**
 * Digests are padded with the digit `a`, so image 0xa0 would collide with image 0. Starting here, all numbers have four
 * digits.
 */
const firstImage = 0x1000
const atOnce = 100

interface Row {
  readonly what: string
  readonly atOnce: number
  readonly requests: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly perSecond: number
  /** Processor time of the webhook for one request. The last of 100 at once waits for all the others. */
  readonly webhookMs: number
}

export async function runAdmission(flags: BenchFlags): Promise<number> {
  const size = flags.quick === true ? quick : full
  const undo: (() => unknown)[] = []
  try {
    const api = await KubernetesApi.start()
    undo.push(() => api.stop())
    const cluster = await ProcessCluster.open()
    undo.push(() => cluster.close())
    const revision = await approve(cluster, size.approvals)
    const webhook = await runWebhook(api, cluster.directory, await api.issue('webhook'))
    undo.push(() => webhook.stop())
    await webhook.caughtUp(revision)
    await api.create('/api/v1/namespaces', { metadata: { name: 'shop' } })

    const podOf = (n: number) => usualPod(imageOf(firstImage + (n % size.approvals)))
    const agent = new https.Agent({ ca: api.ca, keepAlive: true })
    const direct = async (n: number): Promise<void> => {
      const { response } = await post(webhook.url, reviewBody(podOf(n)), { agent })
      if (!response.allowed) throw new Error(response.status?.message)
    }
    // A dry run passes admission like any request, and leaves the disk of etcd out of the figures.
    const create = (n: number) => api.create('/api/v1/namespaces/shop/pods?dryRun=All', podOf(n))
    const rows = [
      ...(await measure(webhook.pid, 'webhook, directly', size.direct, direct)),
      ...(await measure(webhook.pid, 'API server without it', size.throughApi, create)),
    ]
    await registerWebhook(api, webhook)
    rows.push(...(await measure(webhook.pid, 'API server with it', size.throughApi, create)))
    progress('')
    const facts = { cores, approvals: size.approvals, memoryMiB: residentMiB(webhook.pid) }
    if (flags.json === true) console.log(JSON.stringify({ ...facts, rows }))
    else print(facts, rows)
    return 0
  } finally {
    for (const step of undo.reverse()) await step()
  }
}

/** Approves `count` images and a policy. Returns the revision of the last change. */
async function approve(cluster: ProcessCluster, count: number): Promise<number> {
  for (let first = 0; first < count; first += approvalsOfChange) {
    progress(`${first} of ${count} approvals`)
    const numbers = Array.from({ length: approvalsOfChange }, (_, n) => firstImage + first + n)
    await cluster.carry('Approve images', approvalsOf(numbers))
  }
  const policy = { format: 1, namespaces: { shop: 'prod/shop' } }
  const changeId = await cluster.carry('Guard the shop', { '/admission/default': policy })
  return (await cluster.client.getChange(changeId)).value.activation?.index ?? Infinity
}

/** Returns a pod with three containers, about 3 KiB in size. */
function usualPod(image: string): object {
  const env = Array.from({ length: 20 }, (_, n) => ({ name: `SETTING_${n}`, value: 'a value' }))
  return pod(image, {
    containers: ['web', 'proxy'].map((name) => ({ name, image, env })),
    initContainers: [{ name: 'migrate', image, env }],
  })
}

/**
 * Sends requests in rounds of simultaneous ones. A warm-up of a tenth as many opens connections and warms up the code.
 */
async function measure(
  webhookPid: number,
  what: string,
  requests: number,
  send: (n: number) => Promise<unknown>,
): Promise<Row[]> {
  async function run(count: number, width: number): Promise<number[]> {
    const times: number[] = []
    for (let sent = 0; sent < count; sent += width) {
      const round = Array.from({ length: width }, async (_, n) => {
        const beganMs = performance.now()
        await send(sent + n)
        times.push(performance.now() - beganMs)
      })
      await Promise.all(round)
    }
    return times.sort((a, b) => a - b)
  }
  const rows: Row[] = []
  for (const width of [1, atOnce]) {
    progress(`${what}, ${width} at once`)
    await run(requests / 10, width)
    const beganMs = performance.now()
    const usedSeconds = cpuSeconds(webhookPid)
    const times = await run(requests, width)
    rows.push({
      what,
      atOnce: width,
      requests,
      p50Ms: percentile(times, 0.5),
      p99Ms: percentile(times, 0.99),
      perSecond: (requests * 1000) / (performance.now() - beganMs),
      webhookMs: ((cpuSeconds(webhookPid) - usedSeconds) * 1000) / requests,
    })
  }
  return rows
}

function print(
  facts: Record<'cores' | 'approvals' | 'memoryMiB', number>,
  rows: readonly Row[],
): void {
  const line = (first: string, ...cells: readonly (string | number)[]) =>
    console.log(first.padEnd(24) + cells.map((cell) => String(cell).padStart(10)).join(''))
  console.log(
    `Admission of a pod with 3 containers; ${facts.approvals} approvals, ${facts.cores} cores`,
  )
  line('', 'at once', 'requests', 'p50 ms', 'p99 ms', 'cpu ms', 'a second')
  for (const row of rows) {
    const times = [row.p50Ms, row.p99Ms, row.webhookMs].map((ms) => ms.toFixed(2))
    line(row.what, row.atOnce, row.requests, ...times, Math.round(row.perSecond))
  }
  console.log(
    `cpu: of the webhook, for one request. It has ${Math.round(facts.memoryMiB)} MiB of memory.`,
  )
}
