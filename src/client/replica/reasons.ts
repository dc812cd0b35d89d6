/** Keeps the secrets that a replica has opened out of the reasons that it reports. */
import { openSealed, type SealedContent } from '../api/index.js'

/** A parser's error often quotes only a part of its input, so parts of this length are hidden too. */
const partLength = 6
/** Far more than a report holds, and little enough to search each part of it. */
const textLengthMax = 4_000
/** An old secret may still be in use, or be restored by a rollback. */
const versionsMax = 4

/** Replaces each secret, and each longer part of one, also in the encodings of JSON, URLs and base64. */
export function withoutSecrets(whole: string, secrets: readonly string[]): string {
  const text = whole.slice(0, textLengthMax)
  const isHidden = new Uint8Array(text.length)
  for (const secret of new Set(secrets.flatMap(spellingsOf))) {
    const length = Math.min(partLength, secret.length)
    for (let at = 0; length > 0 && at + length <= text.length; at++) {
      if (secret.includes(text.slice(at, at + length))) isHidden.fill(1, at, at + length)
    }
  }
  let shown = ''
  for (let at = 0; at < text.length; at++) {
    if (isHidden[at] === 0) shown += text.charAt(at)
    else if (isHidden[at - 1] !== 1) shown += '(secret)'
  }
  return shown
}

function spellingsOf(secret: string): readonly string[] {
  const base64 = Buffer.from(secret).toString('base64')
  const json = JSON.stringify(secret).slice(1, -1)
  return [secret, secret.trim(), json, encodeURIComponent(secret), base64]
}

/** The values that a service has opened. They stay sealed in memory, and are opened again for each new reason. */
export class OpenedSecrets {
  readonly identity: string
  readonly #sealed = new Map<string, readonly SealedContent[]>()

  constructor(identity: string) {
    this.identity = identity
  }

  opened(path: string, sealed: SealedContent): void {
    const others = this.#sealed.get(path)?.filter((one) => one.ciphertext !== sealed.ciphertext)
    this.#sealed.set(path, [sealed, ...(others ?? [])].slice(0, versionsMax))
  }

  async hiddenIn(text: string): Promise<string> {
    const secrets = [...this.#sealed].flatMap(([path, versions]) =>
      versions.map(async (sealed) => {
        return Buffer.from(await openSealed(path, sealed, this.identity)).toString('utf8')
      }),
    )
    return withoutSecrets(text, await Promise.all(secrets))
  }
}
