import type { Command } from 'commander'
import { recipientMark, readSealedFor, type Service } from '../../approval/index.js'
import type { OpenSession } from '../command-module.js'
import { table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'

interface Options {
  readonly for?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[prefix]', 'a path, or a prefix ending in "/"', '/')
    .option('--for <service>', 'only values sealed for this service')
    .action(async (prefix: string, { for: wanted }: Options) => {
      const { output, client: connect } = open()
      const client = await connect()
      const [{ value: entries, revision }, services] = await Promise.all([
        client.list(prefix),
        client.list('/sys/services/'),
      ])
      const recipients = new Map(
        services.value.flatMap(({ content }) => {
          if (content.kind !== 'value') return []
          const { name, recipient } = content.value as unknown as Service
          return recipient === undefined ? [] : [[name, recipient] as const]
        }),
      )
      const values = entries.flatMap(({ path, modRevision, content }) => {
        if (content.kind !== 'sealed') return []
        const status = sealStatusOf(content.keyReference, recipients)
        const isWanted = wanted === undefined || status.services.includes(wanted)
        return isWanted
          ? [{ path, modRevision, keyReference: content.keyReference, ...status }]
          : []
      })
      output.result({ prefix, values, revision }, () =>
        table(
          ['PATH', 'INDEX', 'SEALED FOR', 'STATE'],
          values.map((value) => [
            escapeLine(value.path),
            String(value.modRevision),
            escapeLine(value.services.join(', ') || value.keyReference),
            stateText(value),
          ]),
        ),
      )
      if (values.length === 0) output.note('No sealed values found.')
      const old = values.find(({ state }) => state === 'seal-again')
      if (old !== undefined) {
        const readers = old.services.map((name) => `--for ${name}`).join(' ')
        output.note(
          'Seal these values again for the current recipients, for example:',
          `  countersign propose --as <person> --seal ${old.path} ${readers} --title "..."`,
        )
      }
    })
}

function stateText({ state, changed }: SealStatus): string {
  if (state === 'seal-again') return `seal again: ${changed.join(', ')} changed`
  return state === 'current' ? state : 'external key'
}

interface SealStatus {
  /** `unknown`: the reference names a key outside of the cluster. */
  readonly state: 'current' | 'seal-again' | 'unknown'
  readonly services: readonly string[]
  /** Services whose encryption key (`recipient`) was replaced or removed after the value was sealed. */
  readonly changed: readonly string[]
}

function sealStatusOf(keyReference: string, recipients: ReadonlyMap<string, string>): SealStatus {
  const sealedFor = readSealedFor(keyReference)
  if (sealedFor === null) return { state: 'unknown', services: [], changed: [] }
  const changed = sealedFor.filter(({ service, mark }) => {
    const recipient = recipients.get(service)
    return recipient === undefined || recipientMark(recipient) !== mark
  })
  return {
    state: changed.length === 0 ? 'current' : 'seal-again',
    services: sealedFor.map(({ service }) => service),
    changed: changed.map(({ service }) => service),
  }
}
