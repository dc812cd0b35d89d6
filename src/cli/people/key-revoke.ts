import type { Command } from 'commander'
import { planRevocation, type Revocation } from '../../tasks/people/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { proposeIdentity } from './propose-identity.js'
import { findKeys, findPerson, shortKeyId } from './find-person.js'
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
        const { last, remarks = [], ...change } = planRevocation(found, findPerson(found, id), keys)
        const isLast = last === 'key' || last === 'running'
        return {
          ...change,
          remarks: remarks.flatMap((remark) => withAdvice(remark, last, id)),
          ...(isLast && {
            otherwise: `Register a new key in the same change: countersign invite ${id} --no-wait, then countersign key replace ${id}`,
          }),
          json: { person: id, keyId: key.keyId, isLast },
        }
      })
    })
}

function withAdvice(remark: string, last: Revocation['last'], id: string): readonly string[] {
  if (last === 'trial') return [`${remark.slice(0, -1)}: countersign invite ${id} --uses check`]
  return [
    last === 'running' ? `${remark} To revoke both: countersign key revoke ${id}` : remark,
    `To give ${id} a new key: countersign invite ${id}`,
  ]
}
