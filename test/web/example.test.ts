/** The first two minutes: the program behind `npm start`, and its page in a real browser. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../cluster/testing/harness/loopback.js'
import { distPath, runProgram, withoutOwnClusters } from '../../cluster/testing/harness/program.js'
import { skipWithoutBubblewrap } from '../support/bubblewrap.js'
import { faultsOf, pageHarness, picture, visit } from './browser.js'
import { checkEveryScreen } from './every-screen.js'

/** Resolves once the program has printed all that it prints at the start. */
async function start(t: Test, directory: string) {
  const child = spawn(process.execPath, [path.join(distPath, 'cluster/start.js')], {
    env: { ...process.env, ...withoutOwnClusters, COUNTERSIGN_DIR: directory },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const ended = once(child, 'close')
  const stop = async (): Promise<void> => {
    child.kill('SIGINT')
    await ended
  }
  t.teardown(stop)
  let printed = ''
  await new Promise<void>((resolve, reject) => {
    child.stdout.on('data', (part: Buffer) => {
      printed += part.toString()
      if (printed.includes('Ctrl-C stops the nodes')) resolve()
    })
    void ended.then(() => reject(new Error(`It ended early:\n${printed}`)))
  })
  return { printed, stop, output: () => printed }
}

await t.test('a change waits, and three clicks approve it', async (t) => {
  const directory = path.join(t.testdir(), 'cluster')
  const countersign = (...words: string[]) => runProgram([...words, '--dir', directory])
  // One node on an address of its own leaves the usual ports free.
  await countersign('init', '--example', `--node=node-1=${loopbackHosts(1).join()}`)
  const first = await start(t, directory)
  const [, url = ''] = /is waiting.*\n\n {2}(http:\S+)/.exec(first.printed) ?? []
  const { page, complaints } = await visit(t, url)
  const button = (name: string) => page.getByRole('button', { name, exact: true })
  const approve = async (): Promise<void> => {
    await button('Approve').click()
    await button('Sign: approve').click()
  }
  await page.getByText('Example cluster.').waitFor()
  await button('Review it as bob').waitFor()
  t.strictSame(await faultsOf(page), [])
  await picture(page, 'example-overview')

  await button('Review it as bob').click()
  const trial = skipWithoutBubblewrap ? /not tried by checkout/i : 'checkout starts with this'
  // The service first has to join and start.
  await page.getByText(trial).first().waitFor({ timeout: 120_000 })
  await page.getByText('Goes to checkout in prod (2 replicas)').waitFor()
  await picture(page, 'example-trial')
  await approve()
  await button('Continue as carol').waitFor()
  await picture(page, 'example-next')
  const comment = page.getByLabel('Ask or answer')
  await comment.fill('Only bob has typed this.')
  await button('Continue as carol').click()
  await page.getByRole('region', { name: 'Sign as carol' }).waitFor()
  t.equal(await comment.inputValue(), '')
  await approve()
  await page.getByRole('heading', { name: 'Approved by' }).waitFor()
  await picture(page, 'example-active')
  t.equal((await countersign('get', '/prod/checkout/retries')).stdout, '3\n')
  // Continuing as carol loads the view again, which aborts its reads of the change for bob and of related changes.
  t.strictSame(
    complaints.filter((text) => !/^failed: .*\/(changes\/.*=bob|related\?change=\w+)$/.test(text)),
    [],
  )

  await t.test('each view has something to show', async (t) => {
    while (!/The example is (not )?complete/.test(first.output())) await delay(100)
    t.match(first.output(), 'The example is complete')
    const { page } = await visit(t, url)
    for (const [view, text] of [
      ['services', /mailer[^]*healthy[^]*healthy/],
      ['flags', /weekly-digest[^]*50 % of users[^]*10 % of users/],
      ['standing', /weekly-digest/],
      ['values?prefix=/prod/mailer/', /smtp_password/],
      [
        'deployments',
        /checkout:1\.4, as approved[^]*which differs[^]*Deploy checkout 1\.5 to prod/,
      ],
      ['promote?from=/prod/checkout/', /items[^]*30/],
      ['people', /alice[^]*bob[^]*carol/],
    ] as const) {
      await page.goto(`${url}#/${view}`)
      await page.getByRole('main').filter({ hasText: text }).waitFor()
      await checkEveryScreen(t, page, `example-${view.replace(/\?.*/, '')}`)
    }
    await page.goto(`${url}#/deployments`)
    await page.getByRole('link', { name: 'Deploy checkout 1.5 to prod/checkout' }).click()
    await page.getByRole('link', { name: 'approved for staging/checkout' }).waitFor()
    await checkEveryScreen(t, page, 'example-deployment')
    const mailer = await fetch(`http://${new URL(url).hostname}:7351/`)
    t.match(await mailer.text(), /with a password\. user-1 gets (the|no) weekly digest/)
  })

  await t.test('the person stays after a reload, and a key of your own is kept', async (t) => {
    await page.reload()
    await page.getByRole('button', { name: 'Act as carol', pressed: true }).waitFor()
    await page.getByRole('link', { name: 'carol', exact: true }).click()
    await button('Remove from this browser').click()
    await page.getByLabel('Your id in the cluster').fill('dave')
    await page.getByLabel('Allow an export').uncheck()
    await button('Create key').click()
    const signsAs = (person: string) => page.getByText(`This browser signs as ${person}.`).waitFor()
    await signsAs('dave')
    await button('Act as alice').click()
    await signsAs('alice')
    await button('Remove from this browser').click()
    await signsAs('dave')
    await page.reload()
    await t.resolves(signsAs('dave'))
  })

  await t.test('the next start proposes nothing', async (t) => {
    await first.stop()
    const second = await start(t, directory)
    t.notMatch(second.printed, /is waiting|not proposed/)
    const listed = await countersign('changes')
    t.equal(listed.stdout.match(/Retry a failed/g)?.length, 1)
  })
})

await t.test('the page of a real cluster offers nobody to act as', async (t) => {
  const { page } = await pageHarness(t)
  t.strictSame(await page.evaluate(`fetch('/example').then((answer) => answer.json())`), {
    people: [],
  })
  await page.getByRole('link', { name: 'Open your key' }).waitFor()
  t.equal(await page.getByRole('region', { name: 'Example cluster' }).count(), 0)
})
