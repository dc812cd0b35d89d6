import type { Command } from 'commander'
import { clockPath } from '../../core/approval/index.js'
import type { OpenSession } from '../command-module.js'
import { momentText } from '../../domain/formats/index.js'
import { proposeOps } from '../changes/propose-change.js'
import { aheadText, clockList, readClocks, timeToSet } from '../nodes/read-clocks.js'
import { readFreezes } from '../../client/changes/governed-documents.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(command)
    .addHelpText(
      'after',
      '\nUse this when the cluster\u2019s time (log time) is ahead because most node clocks\nwere wrong. Correct the clocks first. The change needs approval like any other.',
    )
    .action(async ({ title, reason }: TextOptions) => {
      const session = open()
      const { output, environment } = session
      await session.signer() // Report a missing key first.
      const client = await session.client()
      const clocks = await readClocks(client, session.eachNodeMs)
      const { logTime } = clocks
      const nowMs = environment.wallMs()
      const backTo = timeToSet(clocks, nowMs)
      output.note(
        `The cluster's time is ${momentText(logTime)}, ${aheadText(logTime, backTo)} ahead. ${clockList(clocks)}.`,
      )
      // A freeze that was added while the time was ahead may start later than its author meant.
      for (const { id, from } of await readFreezes(client)) {
        if (from <= nowMs) continue
        output.warn(
          `the freeze ${id} does not start until ${momentText(from)}. If it should apply now, lift it and add it again after the time is corrected.`,
        )
      }
      const request = {
        ops: [{ action: 'put', path: clockPath, value: backTo } as const],
        title: title ?? `Set the cluster's time back by ${aheadText(logTime, backTo)}`,
        reason,
      }
      await proposeOps(session, request, { backTo, logTime })
    })
}
