import {
  globMatches,
  serviceRecordsOf,
  type Path,
  type Person,
  type Service,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { valueOf, type CountersignClient } from '../../client/api/index.js'

/** Returns a function that names the services that read some of these paths now. */
export async function readServiceNames(
  client: CountersignClient,
  local: boolean,
): Promise<(paths: readonly Path[]) => readonly string[]> {
  async function documents<T>(prefix: string): Promise<readonly T[]> {
    try {
      return (await client.list(prefix, { local })).value.map(
        ({ content }) => valueOf(content) as T,
      )
    } catch (thrown) {
      const { code } = CountersignError.from(thrown)
      if (code === 'TOKEN_NEEDED' || code === 'NOT_A_READER') return []
      throw thrown
    }
  }
  const [people, described] = await Promise.all([
    documents<Person>('/sys/people/'),
    documents<Service>('/sys/services/'),
  ])
  const services = serviceRecordsOf(people, described).filter(({ status }) => status !== 'removed')
  return (paths) =>
    services
      .filter(({ reads }) => reads.some((glob) => paths.some((path) => globMatches(glob, path))))
      .map(({ name }) => name)
}
