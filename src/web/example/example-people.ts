/** The people of an example cluster, whose keys its nodes give to a browser on the same machine. */
import type { ExampleAnswer } from '../../server/api/status-port/index.js'
import { fetchJson } from '../http.js'
import { createState } from '../state.js'

const people = createState<ExampleAnswer['people']>([])

/** Empty unless this is an example cluster. */
export const useExamplePeople = (): ExampleAnswer['people'] => people.use((all) => all)

export async function findExamplePeople(): Promise<void> {
  const answer = await fetchJson<ExampleAnswer>('/example')
  if (answer.kind === 'ready' && answer.value.people.length > 0) people.set(answer.value.people)
}
