import { writeFile } from 'node:fs/promises'
import type { Command } from 'commander'
import type { ReceiptLevel } from '../../core/audit/receipt/index.js'
import { shortId } from '../../base/short-id.js'
import { outputFailure } from '../../base/failures.js'
import { checkNamedFile, trustInFolder } from '../../tasks/verify-log/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { findChangeId } from '../../client/changes/index.js'
import { levelOption } from '../shared-options.js'

interface Options {
  readonly out?: string
  readonly level: ReceiptLevel
  readonly local?: true
  readonly lineage?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'change id, or its first digits')
    .option('--out <file>', 'write the receipt to this file (default: stdout)')
    .addOption(levelOption().default('certified'))
    .option('--local', 'accept the answer of any node, even without a leader')
    .option(
      '--lineage',
      'prove keys and rules from genesis, also in a cluster founded below feature level 11',
    )
    .addHelpText('after', remarks)
    .action(async (text: string, { out, level, local, lineage }: Options) => {
      const session = open()
      const { output, environment } = session
      const client = await session.client()
      const trust = trustInFolder(await session.cluster())
      const changeId = await findChangeId(client, text, { local: local === true })
      const bytes = await client.receipt(changeId, {
        level,
        local: local === true,
        lineage: lineage === true,
      })
      // Verify the receipt before handing it on, because a node may be malicious. Genesis names no external witnesses,
      // so `certified` is the most that can be checked.
      const least = level === 'promised' ? level : 'certified'
      const name = out ?? `The receipt of ${shortId(changeId)}`
      const checked = checkNamedFile({ name, bytes }, trust, least)
      if (checked.report.verdict === 'invalid' && checked.failure !== null) throw checked.failure
      if (checked.failure !== null) {
        output.warn(`${escapeLine(checked.failure.message)} It may need a trust policy.`)
      }
      if (out !== undefined) {
        const file = session.resolve(out)
        await writeFile(file, bytes).catch((thrown: unknown) => {
          throw outputFailure(file, thrown)
        })
      }
      const receipt = new TextDecoder().decode(bytes)
      output.result({ ...checked.result, receipt, file: out ?? null }, () => {
        if (out !== undefined) return [`receipt of ${shortId(changeId)}: ${escapeLine(out)}`]
        // Redirected output must be the exact receipt. On a terminal, escape it so that control characters cannot hide
        // text.
        const lines = receipt.trimEnd().split('\n')
        return environment.stdout.isTerminal ? lines.map(escapeLine) : lines
      })
    })
}

const remarks = `
A receipt proves what a change wrote, who proposed it, who approved it and under
which rules. Anybody can verify it without the cluster:
  countersign audit verify FILE --genesis genesis.json`
