/** What a reader gets in place of the parts of a redacted change. */

export const redactedText = '(redacted)'

/** It has the form of a sealed value that nobody can open, so that no older program takes it for the value. */
export const redactedContent = {
  kind: 'sealed',
  ciphertext: '',
  keyReference: redactedText,
} as const

/** No real sealed value is empty. */
export function isRedactedContent(
  content: { readonly kind: string; readonly ciphertext?: string } | undefined,
): boolean {
  return content?.kind === 'sealed' && content.ciphertext === ''
}

/** Stands for a title or a path that the reader may not see. */
export const restrictedText = '(restricted)'

/** The group that may still read a redacted change. */
export const auditorsGroup = 'auditors'
