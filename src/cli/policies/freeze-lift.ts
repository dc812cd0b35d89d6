import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { endOf, lastsOption } from '../changes/lasts-option.js'
import { proposeOps } from '../changes/propose-change.js'
import { freezePrefix, readFreezes } from '../../client/changes/governed-documents.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(command.argument('<freeze>', 'its name, as shown by `freeze list`'))
    .option(...lastsOption)
    .addHelpText(
      'after',
      '\nThis proposes a change. The freeze ends when that change is approved.\nYou do not need to lift a freeze that is over.',
    )
    .action(async (typed: string, options: TextOptions & { readonly for?: string }) => {
      const { title, reason } = options
      // Accept the path too, because `show` names a freeze by its path.
      const name = typed.startsWith(freezePrefix) ? typed.slice(freezePrefix.length) : typed
      const session = open()
      await session.signer() // Report a missing key first.
      const client = await session.client()
      const known = (await readFreezes(client)).map(({ id }) => id)
      if (!known.includes(name)) {
        throw badInput(
          `There is no freeze ${name}.`,
          known.length === 0 ? 'Nothing is frozen.' : `Freezes: ${known.join(', ')}.`,
        )
      }
      const request = {
        ops: [{ action: 'delete', path: `${freezePrefix}${name}` } as const],
        title: title ?? `Lift the freeze ${name}`,
        reason,
        ...endOf(options.for),
      }
      await proposeOps(session, request, { freeze: name })
    })
}
