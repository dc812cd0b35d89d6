/** All fuzz targets by name. Jazzer.js loads this file and calls `fuzz`. */
import { runTarget, type Target } from './target.js'

/** Loaded on demand, because the fuzzer instruments every loaded module, which is slow. */
export const targets: Readonly<Record<string, () => Promise<Target>>> = {
  'canonical-json': async () => (await import('./signed-formats.js')).canonicalJson,
  envelopes: async () => (await import('./signed-formats.js')).envelopes,
  authenticators: async () => (await import('./authenticators.js')).authenticators,
  notes: async () => (await import('./signed-formats.js')).notes,
  receipts: async () => (await import('./signed-formats.js')).receipts,
  frames: async () => (await import('./frames.js')).frames,
  settings: async () => (await import('./written-files.js')).settings,
  samples: async () => (await import('./written-files.js')).samples,
  templates: async () => (await import('./written-files.js')).templates,
}

const chosen = (await targets[process.env['FUZZ_TARGET'] ?? '']?.()) ?? []

export async function fuzz(input: Uint8Array): Promise<void> {
  await runTarget(chosen, input)
}
