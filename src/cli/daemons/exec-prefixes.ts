/** Decides whose values `exec` gives its program. */
import type { CountersignError } from '../../base/errors.js'
import { failure, usage } from '../../base/failures.js'
import type { Session } from '../session.js'
import type { JoinedService } from './as-service.js'

export const example = 'countersign exec /prod/payments/ -- node server.js'

/** The service's own prefix comes first. The order of the others decides nothing. */
export async function choosePrefixes(
  session: Session,
  given: readonly string[],
  joined: JoinedService | undefined,
): Promise<readonly string[]> {
  const own = joined?.defaultPrefixes?.[0] ?? joined?.prefix
  if (given.length > 0) return given.toSorted((a, b) => Number(b === own) - Number(a === own))
  if (joined === undefined || own === undefined) return refuseWithoutPrefix(session, joined)
  if (joined.defaultPrefixes !== undefined) return joined.defaultPrefixes
  for (const unread of joined.prefixes.filter((one) => one !== own)) {
    session.output.note(
      `countersign: The program gets no values of ${unread}, although ${joined.id} may read them. To add them: countersign invite ${joined.id} --reads ${own} --reads ${unread}`,
    )
  }
  return [own]
}

async function refuseWithoutPrefix(
  session: Session,
  joined: JoinedService | undefined,
): Promise<never> {
  if (joined !== undefined) throw whyNoPrefix(joined)
  const { directory } = await session.cluster()
  const person = session.person()
  throw usage(
    `No prefix is given, and no service ${person === undefined ? '' : `${person} `}has joined in ${directory}.`,
    `Ask a member for the line of \`countersign invite NAME --reads PREFIX\`, and run it here. Or write: ${example}`,
  )
}

function whyNoPrefix({ id, prefixes, isConfirmed }: JoinedService): CountersignError {
  const [first] = prefixes
  if (first !== undefined) {
    return usage(
      `${id} may read ${prefixes.join(' and ')}, and nothing says which of them its program gets.`,
      `Name one or more, as in: countersign exec ${first} -- PROGRAM`,
    )
  }
  if (isConfirmed)
    return usage(`${id} has no approved scope.`, `Name the prefix, as in: ${example}`)
  return failure(
    'UNREACHABLE',
    `No node has confirmed the scope of ${id}, and services/${id}.json names none.`,
    `Start it when the cluster answers, or write that file like {"prefix": "/prod/${id}/"}.`,
  )
}
