/** Converts between the model's contents and those that the product stores, which have real ciphertexts. */
import { writeSealedFor } from '../../../../src/core/approval/sealing.js'
import { generateIdentity, sealJson } from '../../../../src/client/api/index.js'
import type { EntryContent } from '../../../../src/core/state-machine/index.js'
import {
  ciphertextAsValue,
  isSame,
  type Content,
  type Contents,
  type Seal,
} from '../model/terms.js'
import { otherPaths, recipients, secretAt, shopPaths } from '../world.js'

/** It opens every secret. The nodes cannot tell for whom one was encrypted, and go by its key reference. */
export const identity = await generateIdentity()
const vault = { name: 'vault', recipient: identity.recipient }
const stranger = { name: 'stranger', recipient: recipients[0] }

const elsewhere = await sealJson('/prod/elsewhere', 'secret', [vault])
const ciphertexts = new Map<string, { readonly usual: string; readonly shared: string }>()
for (const path of [
  ...shopPaths,
  ...shopPaths.map((one) => one.replace('/prod/', '/staging/')),
  ...otherPaths,
]) {
  const usual = await sealJson(path, secretAt(path), [vault])
  const shared = await sealJson(path, secretAt(path), [stranger, vault])
  ciphertexts.set(path, { usual: usual.ciphertext, shared: shared.ciphertext })
}

const referenceTo = (recipient: string): string => writeSealedFor([{ ...vault, recipient }])

export function sealedAt(
  path: string,
  { recipient = recipients[0], misfit }: Seal = {},
): { ciphertext: string; keyReference: string } {
  const { usual = '', shared = '' } = ciphertexts.get(path) ?? {}
  const fitting = { ciphertext: usual, keyReference: referenceTo(recipient) }
  const flaws = {
    'another path': { ciphertext: elsewhere.ciphertext },
    'an unnamed recipient': { ciphertext: shared },
    'no encryption': { ciphertext: btoa('secret') },
    'a broken reference': { keyReference: 'age:vault' },
  }
  return { ...fitting, ...(misfit && flaws[misfit]) }
}

export function toStored(path: string, content: NonNullable<Content>): EntryContent {
  if ('sealed' in content) return { kind: 'sealed', ...sealedAt(path, content) }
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
    else if (content.kind === 'sealed') {
      const recipient = recipients.find((one) => referenceTo(one) === content.keyReference) ?? ''
      contents[path] = { sealed: secretAt(path), recipient }
    } else
      contents[path] = {
        value: isSame(content.value, sealedAt(path)) ? ciphertextAsValue : content.value,
      }
  }
  return contents
}
