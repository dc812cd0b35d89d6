/** Converts between the model's contents and those that the product stores, which have real ciphertexts. */
import { writeSealedFor } from '../../../../src/approval/sealing.js'
import { generateIdentity, sealJson } from '../../../../src/client/index.js'
import type { EntryContent } from '../../../../src/state-machine/index.js'
import { isSame, type Content, type Contents } from '../model/terms.js'
import { ciphertextAsValue, otherPaths, secretAt, shopPaths } from '../world.js'

export const identity = await generateIdentity()
const services = [{ name: 'vault', recipient: identity.recipient }]

const ciphertexts = new Map<string, string>()
for (const path of [
  ...shopPaths,
  ...shopPaths.map((one) => one.replace('/prod/', '/staging/')),
  ...otherPaths,
]) {
  const { ciphertext } = await sealJson(path, secretAt(path), services)
  ciphertexts.set(path, ciphertext)
}

const keyReference = writeSealedFor(services)

export const sealedAt = (path: string): { ciphertext: string; keyReference: string } => ({
  ciphertext: ciphertexts.get(path) ?? '',
  keyReference,
})

export function toStored(path: string, content: NonNullable<Content>): EntryContent {
  if ('sealed' in content) return { kind: 'sealed', ...sealedAt(path) }
  return {
    kind: 'value',
    value: content.value === ciphertextAsValue ? sealedAt(path) : content.value,
  }
}

export function fromStored(
  entries: readonly {
    readonly path: string
    readonly content: EntryContent | { readonly kind: 'deleted' }
  }[],
): Contents {
  const contents: Record<string, Content> = {}
  for (const { path, content } of entries) {
    if (content.kind === 'deleted') contents[path] = null
    else if (content.kind === 'sealed') contents[path] = { sealed: secretAt(path) }
    else
      contents[path] = {
        value: isSame(content.value, sealedAt(path)) ? ciphertextAsValue : content.value,
      }
  }
  return contents
}
