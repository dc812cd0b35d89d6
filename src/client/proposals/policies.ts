import type { NamedPolicy, PolicyDocument } from '../../approval/index.js'
import type { CountersignClient } from '../types.js'

const policiesPrefix = '/sys/policies/'

/** Reads the policies in force, in the form that `effectiveRules` takes. */
export async function readPolicies(
  client: Pick<CountersignClient, 'list'>,
): Promise<{ policies(): readonly NamedPolicy[] }> {
  const { value } = await client.list(policiesPrefix)
  const policies = value.flatMap(({ path, content }) =>
    content.kind === 'value'
      ? // The nodes have validated the document, so the cast is safe.
        {
          name: path.slice(policiesPrefix.length),
          document: content.value as unknown as PolicyDocument,
        }
      : [],
  )
  return { policies: () => policies }
}
