import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { proposeIdentity, revokeKey } from './propose-identity.js'
import { activeKeysOf, findKey, shortKeyId } from './find-person.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(
    command.argument('<key>', 'the first digits of the key id, or a person who has only one key'),
  )
    .addHelpText(
      'after',
      '\nRevoking is permanent and never delayed. The key itself is not needed: anybody\nwho may change keys can propose it.',
    )
    .action(async (text: string, options: TextOptions) => {
      const session = open()
      await proposeIdentity(session, options, (found) => {
        const key = findKey(found, text)
        const { person: id } = key
        if (key.status === 'revoked') {
          throw badInput(`The key ${shortKeyId(key)} of ${id} is already revoked.`)
        }
        const owner = found.governed.person(id)
        const isLast = owner !== undefined && activeKeysOf(found, owner).length === 1
        return {
          ops: [revokeKey(key)],
          title: `Revoke the key ${shortKeyId(key)} of ${id}`,
          remarks: isLast
            ? [
                `This is the last key of ${id}. Without a new key, ${id} cannot sign anything.`,
                `To give ${id} a new key: countersign invite ${id}`,
              ]
            : [],
          ...(isLast && {
            otherwise: `Register a new key in the same change: countersign invite ${id} --no-wait, then countersign key replace ${id}`,
          }),
          json: { person: id, keyId: key.keyId, isLast },
        }
      })
    })
}
