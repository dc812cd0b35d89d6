/**
 * What `tsc` and `eslint .` say, for `npm run check`. Both need the types of everything, so here they share the
 * compiler's programs and what it has worked out in them.
 */
import path from 'node:path'
import { ESLint } from 'eslint'
import ts from 'typescript'

const root = path.resolve(import.meta.dirname, '..', '..')

/** Of the rows whose `files` match a file, the last one is its own. */
const projects = [
  { config: 'tsconfig.json', files: ['**/*.ts', '**/*.tsx'] },
  { config: 'src/web/tsconfig.json', files: ['src/web/**/*.ts', 'src/web/**/*.tsx'] },
]

function tell(diagnostics) {
  const host = {
    getCanonicalFileName: (name) => name,
    getCurrentDirectory: () => root,
    getNewLine: () => '\n',
  }
  process.stdout.write(ts.formatDiagnostics(diagnostics, host))
  if (diagnostics.length > 0) process.exitCode = 1
}

function programOf(config) {
  const parsed = ts.getParsedCommandLineOfConfigFile(path.join(root, config), undefined, {
    ...ts.sys,
    onUnRecoverableConfigFileDiagnostic: (diagnostic) => {
      tell([diagnostic])
      process.exit()
    },
  })
  return ts.createProgram({
    rootNames: parsed.fileNames,
    options: parsed.options,
    configFileParsingDiagnostics: ts.getConfigFileParsingDiagnostics(parsed),
  })
}

const overrideConfig = projects.map(({ config, files }) => {
  const program = programOf(config)
  tell(ts.getPreEmitDiagnostics(program))
  const parserOptions = { projectService: false, programs: [program] }
  return { files, languageOptions: { parserOptions } }
})

const eslint = new ESLint({ cwd: root, overrideConfig })
const results = await eslint.lintFiles(['.'])
process.stdout.write(await (await eslint.loadFormatter()).format(results))
if (results.some(({ errorCount }) => errorCount > 0)) process.exitCode = 1
