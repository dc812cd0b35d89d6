/** Runs `tsc` and `eslint .` for `npm run check`. Both need all types, so they share the compiler's programs. */
import path from 'node:path'
import { ESLint } from 'eslint'
import ts from 'typescript'

const root = path.resolve(import.meta.dirname, '..', '..')

/** A file belongs to the last row whose `files` match it. */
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
