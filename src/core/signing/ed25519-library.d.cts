import type { Sodium } from 'sodium-native'

declare const library: Sodium & {
  /** Returns why libsodium did not load, or null. The replacements in the page and in verify.mjs lack this. */
  loadFailure?(): string | null
}
export = library
