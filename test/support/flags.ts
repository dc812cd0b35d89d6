/** Flags for tests, and a reader of Server-Sent Events. */
import type { Json, JsonObject } from '../../src/core/signing/index.js'

export const flagWith = (...rules: readonly JsonObject[]): JsonObject => ({
  variants: { on: true, off: false },
  otherwise: 'off',
  rules,
})

export const forGlobexAnd = (percent: number): Json =>
  flagWith({ match: { customer: ['globex'] }, variant: 'on' }, { percent, variant: 'on' })

export interface StreamEvent {
  readonly id: string | undefined
  readonly data: Readonly<Record<string, Json>>
}

/** Yields the events that have data, apart from keep-alives. */
export async function* eventsOf({ body }: Response): AsyncGenerator<StreamEvent, void> {
  let rest = ''
  for await (const part of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    const blocks = (rest + part).split('\n\n')
    rest = blocks.pop() ?? ''
    for (const block of blocks) {
      const id = /^id: (.*)$/m.exec(block)?.[1]
      const data = /^data: (.*)$/m.exec(block)?.[1]
      if (data !== undefined && !block.includes('event: position'))
        yield { id, data: JSON.parse(data) as StreamEvent['data'] }
    }
  }
}
