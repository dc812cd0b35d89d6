/** Reads what the modules of a build import and export, without running them. */
import { readdirSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'

interface Module {
  readonly imports: readonly string[]
  readonly exports: readonly string[]
}

/** All paths of modules are relative to `dist`. */
export interface Build {
  readonly dist: string
  readonly modules: ReadonlyMap<string, Module>
  /** The module behind each entry point of the package. */
  readonly libraries: ReadonlyMap<string, string>
}

export const commandModule = 'src/cli/program.js'

export async function readBuild(dist: string): Promise<Build> {
  const { metafile } = await build({
    absWorkingDir: dist,
    entryPoints: readdirSync(dist, { recursive: true, encoding: 'utf8' }).filter((file) =>
      /^(src|test|cluster)\/.*\.js$/.test(file),
    ),
    outdir: 'unwritten',
    write: false,
    format: 'esm',
    metafile: true,
    logLevel: 'error',
  })
  const modules = new Map<string, Module>()
  for (const { entryPoint = '', imports, exports } of Object.values(metafile.outputs)) {
    modules.set(entryPoint, {
      imports: imports.map((one) => path.join(entryPoint, '..', one.path)),
      exports,
    })
  }
  const table = pathToFileURL(path.join(dist, '../scripts/build/libraries.js')).href
  const { libraries } = (await import(table)) as { readonly libraries: Record<string, string> }
  const compiled = Object.entries(libraries).map(
    ([name, file]) => [name, file.replace(/\.ts$/, '.js')] as const,
  )
  return { dist, modules, libraries: new Map(compiled) }
}
