/** Sends a response whose list items were encoded one at a time, because encoding all at once would block the node. */
import type { FastifyReply } from 'fastify'

/** The JSON of each item of a list. */
export class Encoded {
  readonly items: readonly Buffer[]

  constructor(items: readonly Buffer[]) {
    this.items = items
  }
}

const comma = Buffer.from(',')

export function sendJson(
  reply: FastifyReply,
  answer: Readonly<Record<string, object | string | number | null>>,
): FastifyReply {
  const members = Object.entries(answer).flatMap(([name, value], at) => [
    Buffer.from(`${at === 0 ? '' : ','}${JSON.stringify(name)}:`),
    ...(value instanceof Encoded ? listOf(value.items) : [Buffer.from(JSON.stringify(value))]),
  ])
  const body = Buffer.concat([Buffer.from('{'), ...members, Buffer.from('}')])
  return reply.type('application/json; charset=utf-8').send(body)
}

function listOf(items: readonly Buffer[]): readonly Buffer[] {
  const separated = items.flatMap((item, at) => (at === 0 ? [item] : [comma, item]))
  return [Buffer.from('['), ...separated, Buffer.from(']')]
}
