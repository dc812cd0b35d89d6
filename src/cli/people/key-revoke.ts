import type { Command } from 'commander'
import { isTrialKey } from '../../core/approval/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { revokeKey } from '../../client/changes/governed-documents.js'
import { proposeIdentity } from './propose-identity.js'
import { findKeys, findPerson, keysByPurpose, shortKeyId } from './find-person.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(
    command.argument('<key>', 'the first digits of the key id, or a person who has only one key'),
  )
    .addHelpText(
      'after',
      '\nRevoking is permanent and never delayed. The key itself is not needed: anybody\nwho may change keys can propose it. The name of a service also revokes its trial keys.',
    )
    .action(async (text: string, options: TextOptions) => {
      const session = open()
      await proposeIdentity(session, options, (found) => {
        const keys = findKeys(found, text)
        const [key] = keys
        const { person: id } = key
        if (key.status === 'revoked') {
          throw badInput(`The key ${shortKeyId(key)} of ${id} is already revoked.`)
        }
        const owner = findPerson(found, id)
        const { main, trial } = keysByPurpose(found, owner)
        const isLast = !isTrialKey(key, owner) && main.length === 1
        const trialsLeft = trial.filter((one) => !keys.includes(one))
        const remarks: string[] = []
        if (isLast) {
          remarks.push(
            trialsLeft.length === 0
              ? `This is the last key of ${id}. Without a new key, ${id} cannot sign anything.`
              : `This is the last key with which ${id} can run. Its trial key can still read. To revoke both: countersign key revoke ${id}`,
            `To give ${id} a new key: countersign invite ${id}`,
          )
        } else if (trial.length > 0 && trialsLeft.length === 0) {
          remarks.push(
            `This is the last trial key of ${id}. Changes that require its trial will wait for a new one: countersign invite ${id} --uses check`,
          )
        }
        return {
          ops: keys.map(revokeKey),
          title: `Revoke the ${keys.length === 1 ? `key ${shortKeyId(key)}` : `${keys.length} keys`} of ${id}`,
          remarks,
          ...(isLast && {
            otherwise: `Register a new key in the same change: countersign invite ${id} --no-wait, then countersign key replace ${id}`,
          }),
          json: { person: id, keyId: key.keyId, isLast },
        }
      })
    })
}
