import { asDocument, type NamedPolicy } from '../../../core/approval/index.js'
import type { CountersignClient } from '../types.js'

const policiesPrefix = '/sys/policies/'

/** Reads the policies in force, in the form that `effectiveRules` takes. */
export async function readPolicies(
  client: Pick<CountersignClient, 'list'>,
): Promise<{ policies(): readonly NamedPolicy[] }> {
  const { value } = await client.list(policiesPrefix)
  const policies = value.flatMap(({ path, content }) =>
    content.kind === 'value'
      ? {
          name: path.slice(policiesPrefix.length),
          document: asDocument('policy', content.value),
        }
      : [],
  )
  return { policies: () => policies }
}
