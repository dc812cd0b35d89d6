/** A page on which a person can sign with a key in the browser, and a node that accepts the messages. */
import { mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { featureLevelMax } from '../../src/core/approval/index.js'
import { CountersignError } from '../../src/base/errors.js'
import type { ConfigCallers } from '../../src/server/node/config/index.js'
import { writeKeyFile } from '../../src/core/signing/key-file.js'
import { costMin } from '../../src/core/signing/sealed-container.js'
import { receiptOnDemand } from '../core/audit/receipt/receipts-on-demand.js'
import { AuditHarness } from '../support/state-machine/audit-harness.js'
import { signerOf, StateMachineHarness } from '../support/state-machine/harness.js'
import { FakeNode } from '../support/fake-admin-node.js'
import { pageHarness, type PageHarness, type PageOptions } from './browser.js'

const folder = mkdtempSync(path.join(os.tmpdir(), 'countersign-page-'))
t.after(() => {
  rmSync(folder, { recursive: true, force: true })
})
/** The key files of carol, of carol with a passphrase, and of dave. */
export const plain = path.join(folder, 'carol.key.pem')
export const sealed = path.join(folder, 'sealed.key.pem')
export const oncall = path.join(folder, 'dave.key.pem')
await writeKeyFile(plain, signerOf('carol'))
await writeKeyFile(oncall, signerOf('dave'))
await writeKeyFile(sealed, signerOf('carol'), { passphrase: 'correct horse', cost: costMin })

export interface Signing<W extends StateMachineHarness = StateMachineHarness> extends PageHarness {
  readonly harness: W
  readonly changeId: string
}

/** Opens a change that has one of two approvals. Carol's key can give the other. */
export async function signing(
  t: Test,
  view: (changeId: string) => string,
  callers?: ConfigCallers,
): Promise<Signing> {
  // The browser signs by its own clock.
  const harness = new StateMachineHarness({
    genesis: { createdAt: Date.now(), featureLevel: featureLevelMax },
  })
  const { changeId } = harness.propose({
    by: 'alice',
    title: 'Raise it',
    set: { '/prod/limit': 25 },
  })
  harness.approve('bob', changeId)
  return { ...(await pageHarnessOf(t, harness, view(changeId), callers)), changeId }
}

/** Opens a page whose signed messages are applied to `harness`. */
export async function pageHarnessOf<W extends StateMachineHarness>(
  t: Test,
  harness: W,
  view: string,
  callers: ConfigCallers = 'loopback',
  more: PageOptions['status'] = {},
): Promise<Omit<Signing<W>, 'changeId'>> {
  const node = new FakeNode()
  node.machine = harness.machine
  node.clusterId = harness.clusterId
  if (harness instanceof AuditHarness) {
    node.receipt = async (changeId) =>
      node.receipts.get(changeId) ??
      receiptOnDemand(harness, (id, use) => signerOf(`${id} ${use}`), changeId)
  }
  const here = await pageHarness(t, {
    node,
    view,
    status: { config: callers, genesis: harness.genesis, ...more },
    messages: {
      callers,
      noise: { waitMs: () => 0, charge: () => undefined },
      preview: (message) =>
        Promise.resolve({
          ...harness.machine.reads.preview({ kind: 'submit', ...message }),
          risk: null,
        }),
      submit: ({ envelope, detached }) => {
        const { result, events } = harness.submit(envelope, detached)
        node.applied(events)
        return result?.kind === 'refused'
          ? Promise.reject(CountersignError.fromRefusal(result.refusal))
          : Promise.resolve(result ?? {})
      },
    },
  })
  return { ...here, harness }
}

/** The page offers nothing to sign until it has read the state of the key. */
export async function keyActive(page: Page): Promise<void> {
  await page.locator('.key-held').getByText('active', { exact: true }).waitFor()
}

export async function openKey(page: Page, file: string): Promise<void> {
  await page.goto(new URL('/#/key', page.url()).href)
  await page.getByLabel('Key file').setInputFiles(file)
  await page.getByLabel('Keep it in this browser').check()
  await page.getByRole('button', { name: 'Open', exact: true }).click()
}
