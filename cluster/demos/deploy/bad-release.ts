/** The second part of `npm run deploy-demo`: a bad release is rolled back, down to the pods, with no person. */
import { membersOf } from '../../../src/base/unknown-json.js'
import { resultOf, startGate, withSshKey, type Demo } from './demo.js'
import { images, namespace, webPods, webReplicas } from './shop.js'

export async function badRelease(demo: Demo, signal: AbortSignal): Promise<void> {
  const { narrator, harness } = demo
  narrator.scene('the next release has a bad image, and people approve it')
  await untilWatched(demo)
  const before = await webTemplate(demo)
  const { changeId } = await startGate(demo, images.badWeb)
  const approved = resultOf(await harness.countersign('approve', changeId, '--as', 'bob'))
  const [harm] = await Promise.all([
    watchPods(demo, before, signal),
    harness.countersign('approve', changeId, ...withSshKey).then((outcome) => {
      resultOf(outcome)
      narrator.scene('its pods are ready, but fail requests; nobody is at a keyboard')
    }),
  ])
  const { leastReady, seconds } = harm
  narrator.report(
    `web has its previous template at full size, ${seconds.toFixed(1)} s after the first bad pod was ready`,
  )
  narrator.report(`never fewer than ${leastReady} of its ${webReplicas} pods were ready`)
  const { value: change } = await harness.client.getChange(String(approved['changeId']))
  narrator.expect(change.state === 'ROLLED_BACK', change.state, 'by the detectors alone')
  const shown = await harness.countersign('incident', 'show', changeId, '--wait', '2m')
  const state = shown.ok ? 'RECOVERED' : shown.error.code
  narrator.expect(shown.ok, state, 'the agent reports that the previous release runs')
}

async function untilWatched({ harness }: Demo): Promise<void> {
  for (const node of harness.cluster.file.nodes) {
    await harness.until(
      `${node.id} to have samples`,
      () => harness.client.signals(node.client),
      ({ signals }) => signals.some(({ state }) => state === 'fresh'),
    )
  }
}

async function webTemplate({ api }: Demo): Promise<string> {
  const { body } = await api.request('GET', `/apis/apps/v1/namespaces/${namespace}/deployments/web`)
  return JSON.stringify(membersOf(body['spec'])['template'])
}

/** Looks at the pods until a bad one has run and all are as before. */
async function watchPods(
  demo: Demo,
  template: string,
  signal: AbortSignal,
): Promise<{ readonly seconds: number; readonly leastReady: number }> {
  let leastReady = Infinity
  let firstBadAt: number | undefined
  await demo.api.until('a bad pod, and then the previous template at full size', async () => {
    signal.throwIfAborted()
    const { all, ready, bad } = await webPods(demo.api)
    leastReady = Math.min(leastReady, ready)
    if (bad > 0) firstBadAt ??= performance.now()
    const isWhole = bad === 0 && ready === webReplicas && all === webReplicas
    return firstBadAt !== undefined && isWhole && (await webTemplate(demo)) === template
  })
  return { seconds: (performance.now() - (firstBadAt ?? 0)) / 1000, leastReady }
}
