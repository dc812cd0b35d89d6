/** Searches the source files in a saved plan, which is a zip archive. The plan's JSON leaves some blocks out. */
import { inflateRawSync } from 'node:zlib'

const sourceBytesMax = 64 * 1024 * 1024

interface Source {
  /** `tfconfig/m-outer.inner/main.tf` for a file of `module.outer.module.inner`. */
  readonly name: string
  readonly text: string
}

export interface SourceFindings {
  /** False only if no `removed` block can have a provisioner. */
  readonly mayProvisionRemoved: boolean
  /** The addresses of the `ephemeral` blocks. */
  readonly ephemeral: readonly string[]
}

export function searchSources(plan: Uint8Array): SourceFindings {
  const sources = readSources(plan)
  return {
    mayProvisionRemoved: sources.length === 0 || sources.some(mayProvisionRemoved),
    ephemeral: sources.flatMap(ephemeralIn),
  }
}

function mayProvisionRemoved({ text }: Source): boolean {
  // A file in JSON can spell a letter as an escape.
  return /\\u00[67]/.test(text) || (/\bremoved\b/.test(text) && /\bprovisioner\b/.test(text))
}

function ephemeralIn({ name, text }: Source): readonly string[] {
  const modules = /^tfconfig\/m-([^/]+)/.exec(name)?.[1]?.split('.') ?? []
  const prefix = modules.map((module) => `module.${module}.`).join('')
  const blocks = text.matchAll(/^[ \t]*ephemeral[ \t"]+([\w-]+)[ \t"]+([\w-]+)[ \t"]*\{/gm)
  return [...blocks].map(([, ...labels]) => `${prefix}ephemeral.${labels.join('.')}`)
}

/** Returns none for a plan that cannot be read, such as an encrypted one. */
function readSources(plan: Uint8Array): readonly Source[] {
  try {
    return [...sourcesIn(Buffer.from(plan.buffer, plan.byteOffset, plan.length))]
  } catch {
    return []
  }
}

/** The offsets are those of the zip format's end record, central directory and local header. Throws for other bytes. */
function* sourcesIn(zip: Buffer): Generator<Source> {
  const end = zip.lastIndexOf('PK\x05\x06')
  let at = zip.readUInt32LE(end + 16)
  // With a gap, another reader could find another directory.
  if (at + zip.readUInt32LE(end + 12) !== end) throw new RangeError('not a plain zip archive')
  while (at < end) {
    const nameEnd = at + 46 + zip.readUInt16LE(at + 28)
    const name = zip.toString('utf8', at + 46, nameEnd)
    if (name.startsWith('tfconfig/')) {
      if (zip.readUInt16LE(at + 10) !== 8) throw new RangeError('not deflated')
      const header = zip.readUInt32LE(at + 42)
      const start = header + 30 + zip.readUInt16LE(header + 26) + zip.readUInt16LE(header + 28)
      const bytes = inflateRawSync(zip.subarray(start), { maxOutputLength: sourceBytesMax })
      yield { name, text: bytes.toString() }
    }
    at = nameEnd + zip.readUInt16LE(at + 30) + zip.readUInt16LE(at + 32)
  }
}
