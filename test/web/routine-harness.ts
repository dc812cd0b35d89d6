/** A cluster with standing approvals, and its page on a phone. */
import type { Locator, Page } from 'playwright-core'
import type { Test } from 'tap'
import { featureLevelMax, type StandingApproval } from '../../src/core/approval/index.js'
import { day, hour, json, type StateMachineHarness } from '../support/state-machine/harness.js'
import { faultsOf, picture, resize } from './browser.js'
import { ReviewHarness } from './review-harness.js'
import { keyActive, openKey, pageHarnessOf, plain, type Signing } from './signing-harness.js'

export const flag = '/prod/shop/new_checkout'
export const replicas = '/prod/shop/replicas'
export const level = '/prod/shop/log_level'
const phoneWidth = 390

export function shop(): ReviewHarness {
  const harness = new ReviewHarness(featureLevelMax)
  harness.carry({ by: 'alice', set: { [flag]: true, [replicas]: '3', [level]: 'info' } }, [
    'bob',
    'carol',
  ])
  harness.tick()
  harness.tick(hour)
  return harness
}

/** By default, carol may switch the flag. */
export function proposeStanding(
  harness: StateMachineHarness,
  name: string,
  fields: Partial<StandingApproval> = {},
): string {
  const document: StandingApproval = {
    people: ['carol'],
    groups: [],
    until: harness.now + 30 * day,
    perDay: 20,
    stages: 'none',
    choices: [[{ path: flag, values: [true, false] }]],
    ...fields,
  }
  const set = { [`/sys/standing/${name}`]: json(document) }
  return harness.propose({ by: 'alice', kind: 'policy', title: `Allow ${name}`, set }).changeId
}

export function allow(...asked: Parameters<typeof proposeStanding>): string {
  const [harness] = asked
  const changeId = proposeStanding(...asked)
  for (const person of ['bob', 'carol']) harness.approve(person, changeId)
  return changeId
}

/** Carol's key is open, unless another key file is given. */
export async function onPhone(
  t: Test,
  harness: ReviewHarness,
  view: string,
  keyFile = plain,
): Promise<Omit<Signing<ReviewHarness>, 'changeId'>> {
  // Uses are counted by the day, so midnight must not fall between the log's time and the node's.
  const here = await pageHarnessOf(t, harness, '/key', 'loopback', { wallMs: () => harness.now })
  await resize(here.page, phoneWidth, 844)
  await openKey(here.page, keyFile)
  await keyActive(here.page)
  await go(here.page, view)
  return here
}

export const go = (page: Page, view: string): Promise<unknown> =>
  page.goto(new URL(`/#${view}`, page.url()).href)

export const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })

export async function checkOnPhone(t: Test, page: Page, name: string): Promise<void> {
  await picture(page, name)
  t.equal(
    await page.evaluate<number>('document.documentElement.scrollWidth'),
    phoneWidth,
    `${name} fits`,
  )
  t.same(await faultsOf(page), [], `${name} is accessible`)
}
