/** Applies the rule field `secrets` on the author's machine, before a value is sent even for a preview. */
import type { Refusal } from '../../../base/errors.js'
import { checkSecrets, isSuspect, type PlainWrite } from '../../../domain/risk/index.js'
import { readCurrent } from '../current-entries.js'
import type { CountersignClient } from '../types.js'
import { readPolicies } from './policies.js'
import type { ProposalRequest } from './request.js'

export async function refusalOfSecrets(
  client: Pick<CountersignClient, 'get'> & Partial<Pick<CountersignClient, 'list'>>,
  writes: readonly PlainWrite[],
  { isEntered = false, standing }: Pick<ProposalRequest, 'isEntered' | 'standing'> = {},
): Promise<Refusal | null> {
  const list = client.list?.bind(client)
  const suspects = writes.filter(isSuspect)
  if (list === undefined || suspects.length === 0) return null
  const [governed, { entries }] = await Promise.all([
    readPolicies({ list }),
    readCurrent(client, [...new Set(suspects.map(({ path }) => path))]),
  ])
  return checkSecrets(
    // The values that a standing approval lists are in the log already.
    suspects.map((write) => ({ ...write, isEntered: isEntered && standing === undefined })),
    () => governed.policies(),
    (path) => {
      const content = entries.get(path)?.content
      return content !== undefined && 'value' in content ? content.value : undefined
    },
  )
}
