/** The private folder and the environment in which a check's command runs. */
import { cp, mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { messageOf } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'

/** Only our user can enter the folder, and it is gone afterwards. All names in it come from the plan. */
export async function inFolder<Result>(
  check: { readonly copies: readonly string[]; readonly names: readonly string[] },
  contents: readonly Uint8Array[],
  use: (folder: string) => Promise<Result>,
  isWithheld: (file: string) => boolean = () => false,
): Promise<Result> {
  const cannotWrite = (thrown: unknown): never => {
    const next = 'Check check.copy in the plan, and the free space in $TMPDIR.'
    throw badInput(`The temporary files cannot be written: ${messageOf(thrown)}`, next)
  }
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-check-')).catch(cannotWrite)
  const fill = async (): Promise<string> => {
    for (const from of check.copies) {
      // Links are followed, or a rendered file could be written through one into the live file.
      await cp(from, path.join(folder, path.basename(from)), {
        recursive: true,
        dereference: true,
        filter: (file) => !isWithheld(file),
      })
    }
    for (const [at, name] of check.names.entries()) {
      const file = path.join(folder, name)
      await mkdir(path.dirname(file), { recursive: true })
      await rm(file, { force: true })
      await writeFile(file, contents[at] ?? '', { mode: 0o600, flag: 'wx' })
    }
    return realpath(folder)
  }
  try {
    return await use(await fill().catch(cannotWrite))
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 3 })
  }
}

/** Nothing else is passed on, so the command learns of no key, passphrase, ssh-agent or token. */
const inherited = ['PATH', 'LANG', 'LC_ALL', 'TZ', 'SystemRoot']

export function variablesFor(own: Readonly<NodeJS.ProcessEnv>, folder: string): NodeJS.ProcessEnv {
  return {
    ...Object.fromEntries(inherited.map((name) => [name, own[name]])),
    HOME: folder,
    TMPDIR: folder,
  }
}
