import { CountersignError } from '../../base/errors.js'
import type { CountersignClient, StatusView } from '../../client/api/index.js'

export type NodeAnswer<T> =
  | { readonly address: string; readonly answer: T; readonly error?: undefined }
  | { readonly address: string; readonly answer?: undefined; readonly error: CountersignError }

/** Asks all nodes at once. The failure of one is returned beside the answers of the others. */
export function askEach<T>(
  { addresses }: Pick<CountersignClient, 'addresses'>,
  ask: (address: string) => Promise<T>,
): Promise<readonly NodeAnswer<T>[]> {
  return Promise.all(
    addresses.map(async (address): Promise<NodeAnswer<T>> => {
      try {
        return { address, answer: await ask(address) }
      } catch (thrown) {
        return { address, error: CountersignError.from(thrown) }
      }
    }),
  )
}

/** A refusal says more than silence, so it is preferred. */
export function throwIfAllFailed(answers: readonly NodeAnswer<unknown>[]): void {
  const errors = answers.flatMap(({ error }) => error ?? [])
  const error = errors.find(({ code }) => code !== 'UNREACHABLE') ?? errors[0]
  if (error !== undefined && errors.length === answers.length) throw error
}

/** Nodes that do not answer within `eachNodeMs` are left out. */
export async function askEveryNode(
  client: CountersignClient,
  eachNodeMs: number,
): Promise<readonly StatusView[]> {
  const answers = await askEach(client, (at) => client.status(at, { deadlineMs: eachNodeMs }))
  return answers.flatMap(({ answer }) => answer ?? [])
}
