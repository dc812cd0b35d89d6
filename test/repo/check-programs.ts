/** Runs the programs of `npm run check` on the files of a test's folder. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { repositoryRoot } from '../support/repository.js'

export interface Run {
  readonly status: number | null
  readonly stdout: string
}

export function writeFiles(directory: string, files: Readonly<Record<string, string>>): void {
  for (const [file, content] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(directory, file)), { recursive: true })
    writeFileSync(path.join(directory, file), content)
  }
}

/** `program` is a path in the repository. */
export function runIn(directory: string, program: string, ...parameters: readonly string[]): Run {
  const argv = [path.join(repositoryRoot, program), ...parameters]
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, {
    cwd: directory,
    encoding: 'utf8',
    maxBuffer: 64 * 1024 * 1024,
  })
  if (stderr !== '') throw new Error(stderr)
  return { status, stdout }
}

interface Report {
  readonly diagnostics: readonly {
    readonly code?: string
    readonly message: string
    readonly filename: string
    readonly labels: readonly { readonly span: { readonly line: number } }[]
  }[]
}

/** Writes and lints the files. Returns what was reported, each as `FILE:LINE RULE`. */
export function lint(
  directory: string,
  files: Readonly<Record<string, string>>,
  ...options: readonly string[]
): ReadonlySet<string> {
  // The paths in a configuration start at its own folder.
  const config = JSON.stringify(path.join(repositoryRoot, 'oxlint.config.js'))
  writeFiles(directory, { ...files, 'oxlint.config.mjs': `export { default } from ${config}` })
  symlinkSync(path.join(repositoryRoot, 'scripts'), path.join(directory, 'scripts'))
  const { stdout } = runIn(
    directory,
    'node_modules/oxlint/bin/oxlint',
    '--config=oxlint.config.mjs',
    '--format=json',
    '--no-ignore=vcs',
    ...options,
    ...Object.keys(files),
  )
  return new Set(
    (JSON.parse(stdout) as Report).diagnostics.flatMap(({ code, message, filename, labels }) => {
      const rule = code?.replace(/^(.*)\((.*)\)$/, '$1/$2').replace(/^eslint(-js)?\//, '')
      return labels.map(({ span }) => `${filename}:${span.line} ${rule ?? message}`)
    }),
  )
}
