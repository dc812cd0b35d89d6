/** Looks for secrets on the author's machine, before a value is sent even for a preview. */
import type { Refusal } from '../../../base/errors.js'
import { checkSecrets, isSuspect, type PlainWrite } from '../../../domain/risk/index.js'
import type { Json } from '../../../core/signing/index.js'
import { readCurrent } from '../current-entries.js'
import type { CountersignClient } from '../types.js'
import { readPolicies } from './policies.js'
import type { ProposalRequest } from './request.js'

/** Refuses a new secret among the values that the author has entered. Other values only have to obey `secrets: sealed`. */
export async function refusalOfSecrets(
  client: Pick<CountersignClient, 'get'> & Partial<Pick<CountersignClient, 'list'>>,
  writes: readonly PlainWrite[],
  { isEntered, standing, copied }: Pick<ProposalRequest, 'isEntered' | 'standing' | 'copied'> = {},
): Promise<Refusal | null> {
  const list = client.list?.bind(client)
  if (list === undefined || writes.length === 0) return null
  // The values that a standing approval allows have been reviewed already.
  const detector =
    isEntered === true && standing === undefined
      ? await import('../../../domain/risk/secrets.js')
      : undefined
  const logged = new Set(copied)
  const adds = ({ path, value }: PlainWrite, active?: Json): boolean =>
    detector !== undefined && !logged.has(path) && detector.addsSecret(path, value, active)
  const suspects = writes.filter((write) => isSuspect(write) || adds(write))
  if (suspects.length === 0) return null
  const [governed, { entries }] = await Promise.all([
    readPolicies({ list }),
    readCurrent(client, [...new Set(suspects.map(({ path }) => path))]),
  ])
  const activeAt = (path: string): Json | undefined => {
    const content = entries.get(path)?.content
    return content !== undefined && 'value' in content ? content.value : undefined
  }
  return checkSecrets(
    suspects.map((write) => ({ ...write, isDetected: adds(write, activeAt(write.path)) })),
    () => governed.policies(),
    activeAt,
  )
}
