/** `exec --dev`: a developer runs a service with its settings, and without its keys. */
import { documentIn, isId, serviceRecordOf } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import type { RunOptions } from '../../daemons/exec/index.js'
import { checkPrefixes } from '../../domain/formats/settings/several-prefixes.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { mayRead, warnOfUnreadable } from '../values/unreadable.js'

interface DevRun extends Pick<RunOptions, 'leftOut'> {
  readonly prefixes: readonly string[]
}

export async function planDevRun(
  session: Session,
  given: readonly string[],
  { service = '' }: { readonly service?: string },
): Promise<DevRun> {
  await session.actAsKeyOwner()
  const prefixes = given.length > 0 ? given : await readPrefixes(session, service)
  checkPrefixes(prefixes)
  const readable: string[] = []
  for (const prefix of prefixes) {
    const refused = await warnOfUnreadable(session, prefix, { local: true })
    // A node leaves out single values, but refuses the whole read if one of its folders is restricted.
    const folder = prefix.replace(/\/$/, '')
    if (refused.length === 0 || folder === '' || (await mayRead(session, folder, { local: true })))
      readable.push(prefix)
  }
  const named = new Set<string>()
  return {
    // With nothing to read, the node's refusal says what to do.
    prefixes: readable.length > 0 ? readable : prefixes,
    leftOut({ path, variable }) {
      if (named.has(path)) return
      named.add(path)
      const line =
        session.environment.variables[variable] === undefined
          ? `${variable} is not set, because you cannot open the secret ${path}. Set it in your environment.`
          : `${variable} comes from your environment, because you cannot open the secret ${path}.`
      session.output.note(`countersign: ${escapeLine(line)}`)
    },
  }
}

async function readPrefixes(session: Session, name: string): Promise<readonly string[]> {
  if (!isId(name))
    throw usage(
      '--dev needs the name of a service, or prefixes.',
      'Write it like this: countersign exec --dev --service shop-staging -- npm start',
    )
  const client = await session.client({ proven: true, local: true })
  const record = serviceRecordOf(
    documentIn('person', (await client.list(`/sys/people/${name}`)).value[0]),
    documentIn('service', (await client.list(`/sys/services/${name}`)).value[0]),
  )
  if (record === undefined || record.prefixes.length === 0 || record.status === 'removed')
    throw badInput(
      `There is no service ${name} with a scope.`,
      'See `countersign services`, or name the prefixes before --.',
    )
  const { prefixes, defaultPrefixes } = record
  if (defaultPrefixes !== undefined || prefixes.length === 1) return defaultPrefixes ?? prefixes
  throw usage(
    `${name} may read ${prefixes.join(' and ')}, and nothing says which of them its program gets.`,
    'Name one or more before --.',
  )
}
