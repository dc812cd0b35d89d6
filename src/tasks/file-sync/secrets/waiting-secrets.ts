/** The sealed values in an author's open changes. */
import { readSealedFor, recipientMark } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { membersOf } from '../../../base/unknown-json.js'
import type { EntryView } from '../../../domain/queries/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { SealedContent } from '../../../client/api/index.js'
import type { EarlierChange } from '../plan/earlier-imports.js'
import type { SecretComparer } from './known-secrets.js'
import { plainOf } from '../read/read-settings.js'
import { exactLine } from '../../../domain/differences/index.js'
import type { ClusterReads } from '../../../client/api/internal.js'

interface Waiting {
  readonly path: string
  readonly content: SealedContent & { readonly kind: 'sealed' }
  readonly isOwn: boolean
}

export class WaitingSecrets {
  readonly #client: ClusterReads
  readonly #secrets: SecretComparer
  readonly #byPath: ReadonlyMap<string, readonly Waiting[]>
  #services: readonly EntryView[] | undefined

  constructor(client: ClusterReads, open: readonly EarlierChange[], secrets: SecretComparer) {
    this.#client = client
    this.#secrets = secrets
    const all = open.flatMap(({ opened, isOwn }) =>
      opened.body.ops.flatMap((op): readonly Waiting[] =>
        'sealed' in op ? [{ path: op.path, content: { kind: 'sealed', ...op.sealed }, isOwn }] : [],
      ),
    )
    this.#byPath = groupedBy(all, ({ path }) => path)
  }

  get paths(): ReadonlySet<string> {
    return new Set(this.#byPath.keys())
  }

  has(path: string): boolean {
    return this.#byPath.has(path)
  }

  /** True if an earlier run of this import has proposed a secret at the path. */
  isImported(path: string): boolean {
    return this.#byPath.get(path)?.some(({ isOwn }) => isOwn) === true
  }

  /** Returns those that earlier runs of this import have proposed. */
  get imported(): readonly Waiting[] {
    return [...this.#byPath.values()].flatMap((all) => all.find(({ isOwn }) => isOwn) ?? [])
  }

  /** Returns the exact lines of those that are known to hold another secret. */
  async findOthers(path: string, value: Json): Promise<readonly string[]> {
    const lines: string[] = []
    for (const { content } of this.#byPath.get(path) ?? []) {
      if ((await this.#secrets.holds(path, content, value)) === false)
        lines.push(exactLine(content))
    }
    return lines
  }

  /** Finds one that holds this secret, and that can still become active. */
  async find(path: string, value: Json): Promise<Waiting['content'] | undefined> {
    for (const { content } of this.#byPath.get(path) ?? []) {
      const isSame = (await this.#secrets.holds(path, content, value)) === true
      if (isSame && (await this.hasCurrentKeys(content))) return content
    }
    return undefined
  }

  /** Returns false if a service has got another identity since the value was sealed. */
  async hasCurrentKeys(sealed: SealedContent): Promise<boolean> {
    const services = (this.#services ??= (await this.#client.list('/sys/services/')).value)
    return (readSealedFor(sealed) ?? []).every(({ service, mark }) => {
      const entry = services.find(({ path }) => path === `/sys/services/${service}`)
      const { recipient } = membersOf(plainOf(entry?.content))
      return typeof recipient === 'string' && recipientMark(recipient) === mark
    })
  }
}
