/** Checks the types of both projects in the current folder, and the one lint rule of ours that needs types. */
import path from 'node:path'
import { API, formatDiagnostics } from 'typescript-native/sync'
import { unboundedSpreadMessage, unboundedSpreadsIn } from './no-unbounded-spread.js'

/** The spreads of a file are checked in one project, although both may load it. */
const projects = [
  { config: 'tsconfig.json', spreadsIn: /^src\/(?!web\/|wire\/generated\/)/ },
  { config: 'src/web/tsconfig.json', spreadsIn: /^src\/web\// },
]

function fail(text) {
  process.stdout.write(text)
  process.exitCode = 1
}

function checkTypes({ program }, api) {
  const diagnostics = [
    ...program.getConfigFileParsingDiagnostics(),
    ...program.getProgramDiagnostics(),
    ...program.getSyntacticDiagnostics(),
    ...program.getSemanticDiagnostics(),
    ...program.getGlobalDiagnostics(),
  ]
  if (diagnostics.length > 0) fail(formatDiagnostics(diagnostics, api))
}

function checkSpreads({ program, checker }, wanted) {
  for (const file of program.getSourceFileNames()) {
    const name = path.relative('.', file)
    if (!wanted.test(name)) continue
    const sourceFile = program.getSourceFile(file)
    for (const spread of unboundedSpreadsIn(sourceFile, checker)) {
      const { line, character } = sourceFile.getLineAndCharacterOfPosition(spread.getStart())
      const place = `${name}(${line + 1},${character + 1})`
      fail(`${place}: error no-unbounded-spread: ${unboundedSpreadMessage}\n`)
    }
  }
}

for (const { config, spreadsIn } of projects) {
  // Each project has a compiler process of its own, which frees its memory before the next one starts.
  const api = new API()
  const file = path.resolve(config)
  const project = api.createSnapshot({ openProjects: [file] }).getConfiguredProject(file)
  checkTypes(project, api)
  checkSpreads(project, spreadsIn)
  api.close()
}
