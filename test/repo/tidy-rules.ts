/**
 * House rules that no other tool checks. Each rule takes the repository's files (path -> text) and returns its
 * findings, each with a line and a remedy.
 */
import path from 'node:path'
import {
  commentLinesIn,
  oldWordInName,
  ownNamesIn,
  plainerName,
  plainerWord,
  plainerWordForUsers,
  sentencesIn,
} from './plain-words.js'

export type Tree = ReadonlyMap<string, string>

export interface Finding {
  readonly file: string
  readonly line: number
  readonly sentence: string
}

export type TidyRule = (tree: Tree) => readonly Finding[]

const isProgram = (file: string) => /^(src|cluster|test|scripts)\/.*\.(ts|js|cjs)$/.test(file)
const isGenerated = (file: string) => file.startsWith('src/wire/generated/')
/** The rules themselves and their bad examples have to name what they forbid. */
const isAboutRules = (file: string) => file.startsWith('test/repo/')
const isPage = (file: string) => file.endsWith('.md')

function filesWhere(tree: Tree, wanted: (file: string) => boolean): [string, string][] {
  return [...tree].filter(([file]) => wanted(file) && !isGenerated(file) && !isAboutRules(file))
}

/** Returns one finding for each line that matches. */
function linesMatching(
  tree: Tree,
  wanted: (file: string) => boolean,
  find: (line: string) => string | undefined,
): Finding[] {
  return filesWhere(tree, wanted).flatMap(([file, text]) =>
    text.split('\n').flatMap((line, n) => {
      const sentence = find(line)
      return sentence === undefined ? [] : [{ file, line: n + 1, sentence }]
    }),
  )
}

const vagueNames = new Set([
  'util',
  'utils',
  'helper',
  'helpers',
  'common',
  'manager',
  'misc',
  'shared',
  'stuff',
])

const vagueName: TidyRule = (tree) =>
  [...tree.keys()].filter(isProgram).flatMap((file) => {
    const words = file.split('/').flatMap((part) => [part.split('.')[0] ?? '', part])
    const vague = words.find((word) => vagueNames.has(word))
    return vague === undefined
      ? []
      : [{ file, line: 1, sentence: `"${vague}" says nothing; name the file after its one job.` }]
  })

const openEnds: TidyRule = (tree) =>
  linesMatching(tree, isProgram, (line) => {
    const found = /\b(TODO|FIXME|XXX)\b(?:\((\d{3})\))?/.exec(line)
    if (found === null) return undefined
    const decided =
      found[2] !== undefined &&
      [...tree.keys()].some((file) => file.startsWith(`docs/decisions/${found[2] ?? ''}-`))
    return decided ? undefined : `Finish it, or write TODO(NNN) with the number of its decision.`
  })

const codeInComment = new RegExp(
  [
    /^import .* from ['"]/,
    /^export (const|function|class|interface|type|default) /,
    /^(const|let|var) [\w{[][^.]* = /,
    /^(if|for|while|switch) \(.*\) \{$/,
    /^return [\w.]+\(.*\)$/,
    /^await [\w.]+\(/,
    /^[\w.]+\([^ ]*\)$/,
    /^[\])}]+[,)]?$/,
  ]
    .map((pattern) => pattern.source)
    .join('|'),
)

const deadCode: TidyRule = (tree) =>
  linesMatching(tree, isProgram, (line) => {
    const comment = /^\s*\/\/ ?(.*)$/.exec(line)?.[1]
    return comment !== undefined && codeInComment.test(comment.trim())
      ? 'This is commented-out code; delete it, git remembers it.'
      : undefined
  })

const sleepingTest: TidyRule = (tree) =>
  linesMatching(
    tree,
    (file) => file.startsWith('test/'),
    (line) =>
      /\bt\.(only|skip|todo)\(|\b(skip|todo|only): *true\b/.test(line)
        ? 'This test does not run, or keeps others from running.'
        : undefined,
  )

/** The look-behind excludes paths inside the repository, such as docs/work/. */
const machinePath = /(?<![\w.~-])\/(work|root|farm)\/[\w.]/
/** Tests may use these two as examples of a user's folder. */
const homePath = /(?<![\w.~-])\/(home|Users)\/[\w.]/

const noMachinePath: TidyRule = (tree) =>
  ['test/', ''].flatMap((place) =>
    linesMatching(
      tree,
      (file) => file.startsWith('test/') === (place === 'test/'),
      (line) =>
        machinePath.test(line) || (place === '' && homePath.test(line))
          ? 'This is a path of one machine; it exists nowhere else.'
          : undefined,
    ),
  )

const lockFile: TidyRule = (tree) =>
  linesMatching(
    tree,
    (file) => file === 'package-lock.json' || file === '.npmrc',
    (line) => {
      if (/"resolved":|^registry *=/.test(line)) {
        return 'The lock file names a host. Keep omit-lockfile-registry-resolved=true and make it again.'
      }
      if (/: "(file:|link:|git[+:]|\/|\.\.)/.test(line)) {
        return 'A dependency outside the registry; a fresh clone cannot get it.'
      }
      return undefined
    },
  )

/** Returns the anchor that GitHub gives to a Markdown heading. */
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')
}

function anchorsOf(text: string): Set<string> {
  const marks = text.matchAll(/^#+ (.*)$|<a id="([\w-]+)">/gm)
  return new Set([...marks].map(([, heading = '', id]) => id ?? anchorOf(heading)))
}

const links: TidyRule = (tree) => {
  const folders = new Set([...tree.keys()].flatMap(foldersOf))
  return filesWhere(tree, isPage).flatMap(([file, text]) =>
    text.split('\n').flatMap((line, n) =>
      [...line.matchAll(/\]\(([^)\s]+)\)/g)].flatMap((match) => {
        const [target = '', anchor] = (match[1] ?? '').split('#')
        if (/^[a-z]+:/.test(target)) return []
        const name = target === '' ? file : path.posix.join(path.posix.dirname(file), target)
        const goal = name.replace(/\/$/, '')
        const known = tree.get(goal)
        const exists = known !== undefined || folders.has(goal)
        const found = anchor === undefined || (known !== undefined && anchorsOf(known).has(anchor))
        return exists && found
          ? []
          : [{ file, line: n + 1, sentence: `The link to ${match[1] ?? ''} leads nowhere.` }]
      }),
    ),
  )
}

function foldersOf(file: string): string[] {
  const parts = file.split('/').slice(0, -1)
  return parts.map((_, n) => parts.slice(0, n + 1).join('/'))
}

/** Every `npm run X`, `npm X` and `countersign X` in a page must exist. */
const shownCommands: TidyRule = (tree) => {
  const scripts = Object.keys(
    (JSON.parse(tree.get('package.json') ?? '{}') as { scripts?: Record<string, string> })
      .scripts ?? {},
  )
  const commands = commandNames(tree)
  const own = new Set([
    'init',
    'ci',
    'install',
    'uninstall',
    'link',
    'ls',
    'pack',
    'help',
    'audit',
    'version',
  ])
  return linesMatching(tree, isPage, (line) => {
    for (const [, script = ''] of line.matchAll(/\bnpm run ([a-z][a-z:-]*)/g)) {
      if (!scripts.includes(script)) return `package.json has no script "${script}".`
    }
    for (const [, script = ''] of line.matchAll(/`npm (start|test|[a-z]+)\b/g)) {
      if (script !== 'run' && !scripts.includes(script) && !own.has(script)) {
        return `npm has no command "${script}" here.`
      }
    }
    for (const [, word = ''] of line.matchAll(/(?:^\s*|\$ |`|--no )countersign ([a-z][a-z-]*)/g)) {
      if (!commands.has(word)) return `countersign has no command "${word}".`
    }
    return undefined
  })
}

/** Returns the names in the table of src/cli/command-table.ts. */
export function commandNames(tree: Tree): ReadonlySet<string> {
  const table = tree.get('src/cli/command-table.ts') ?? ''
  return new Set([
    'help',
    ...[...table.matchAll(/^ {2}'?([\w-]+)'?: \{$/gm)].map((m) => m[1] ?? ''),
  ])
}

/** Some page must show each command. */
const documentedCommands: TidyRule = (tree) => {
  const pages = [...tree].filter(([file]) => isPage(file)).map(([, text]) => text)
  return [...commandNames(tree)]
    .filter((name) => !pages.some((text) => new RegExp(`countersign ${name}\\b`).test(text)))
    .map((name) => ({
      file: 'src/cli/command-table.ts',
      line: 1,
      sentence: `No page shows \`countersign ${name}\`; add it to docs/reference/cli.md.`,
    }))
}

/** Interfaces with several implementations, and the suite that each implementation must pass. */
const contracts = [
  ['src/server/storage/log-store.ts', 'test/server/storage/log-store.test.ts'],
  ['src/server/storage/state-store.ts', 'test/server/storage/state-store.test.ts'],
] as const

const contractSuites: TidyRule = (tree) =>
  contracts
    .filter(([port, suite]) => tree.has(port) && !tree.has(suite))
    .map(([file, suite]) => ({
      file,
      line: 1,
      sentence: `Its contract suite ${suite} is missing.`,
    }))

/** The folders of test/ that have no counterpart in src/. */
const ownTestFolders = new Set(['system', 'faults', 'bench', 'repo', 'support', 'fixtures'])

const testsMirrorSource: TidyRule = (tree) => {
  const folders = new Set([...tree.keys()].flatMap(foldersOf))
  return [...tree.keys()].flatMap((file) => {
    const [top, first = '', ...rest] = file.split('/')
    if (top !== 'test' || ownTestFolders.has(first)) return []
    const source = path.posix.dirname(['src', first, ...rest].join('/'))
    if (rest.length > 0 && folders.has(source)) return []
    const sentence = `Move it to the folder that mirrors its source, or to one of ${[...ownTestFolders].join(', ')}.`
    return [{ file, line: 1, sentence }]
  })
}

const decisions: TidyRule = (tree) => {
  const records = [...tree].filter(([file]) => file.startsWith('docs/decisions/'))
  const numbers = new Map<string, string>()
  return records.flatMap(([file, text]) => {
    const number = /^docs\/decisions\/(\d{3})-[a-z0-9-]+\.md$/.exec(file)?.[1]
    const earlier = number === undefined ? undefined : numbers.get(number)
    if (number !== undefined) numbers.set(number, file)
    const wrong =
      number === undefined
        ? 'A decision is named NNN-title.md.'
        : earlier !== undefined
          ? `Its number is taken by ${earlier}.`
          : text.startsWith(`# ${number} `)
            ? undefined
            : `Its title starts with "# ${number} ".`
    return wrong === undefined ? [] : [{ file, line: 1, sentence: wrong }]
  })
}

/** A page or comment that cites a decision cites one that exists. */
const citedDecisions: TidyRule = (tree) =>
  linesMatching(
    tree,
    (file) => isProgram(file) || isPage(file) || file.startsWith('.'),
    (line) => {
      for (const [name] of line.matchAll(/docs\/decisions\/\d{3}[a-z0-9.-]*/g)) {
        const wanted = name.replace(/\.(md)?$/, '')
        if (![...tree.keys()].some((file) => file.startsWith(wanted))) {
          return `There is no decision ${name}.`
        }
      }
      return undefined
    },
  )

/** A comment cites pages of this repository, by their path from its root, or public sources. */
const citedPages: TidyRule = (tree) =>
  linesMatching(
    tree,
    (file) => isProgram(file) || file.endsWith('.proto'),
    (line) => {
      const comment = /^\s*(?:\/\/|\/?\*)(.*)$/.exec(line)?.[1] ?? ''
      const missing = [...comment.matchAll(/[\w./-]+\.md\b/g)].find(([page]) => !tree.has(page))
      return missing === undefined ? undefined : `There is no page ${missing[0]}.`
    },
  )

/** The state machine writes texts of these folders into the audit log, so their wording is frozen. */
const recorded = ['src/core/state-machine/', 'src/core/approval/', 'src/base/refusals/']
const isRecorded = (file: string) => recorded.some((folder) => file.startsWith(folder))

const isProse = (file: string) =>
  (isPage(file) && !file.startsWith('test/')) || /^(src|cluster)\/.*\.(html|ya?ml|json)$/.test(file)

/** Checks the words of pages and of the product's texts. */
const plainWords: TidyRule = (tree) => [
  ...linesMatching(tree, (file) => isProse(file) && file !== 'CHANGELOG.md', plainerWordForUsers),
  // The sections of earlier releases have the words of their time.
  ...linesMatching(tree, (file) => file === 'CHANGELOG.md', plainerWord),
  ...filesWhere(tree, (file) => /^(src|cluster)\/.*\.tsx?$/.test(file) && !isRecorded(file))
    // Parsing is the slow part.
    .filter(([, source]) => plainerWordForUsers(source) !== undefined)
    .flatMap(([file, source]) =>
      sentencesIn(file, source).flatMap(([line, text]) => {
        const sentence = plainerWordForUsers(text)
        return sentence === undefined ? [] : [{ file, line, sentence }]
      }),
    ),
]

/** Checks the words of comments. */
const plainComments: TidyRule = (tree) =>
  filesWhere(tree, (file) => /^(src|cluster|scripts|test)\/.*\.(tsx?|[cm]?js)$/.test(file))
    // Parsing is the slow part.
    .filter(([, source]) => plainerWord(source) !== undefined)
    .flatMap(([file, source]) =>
      commentLinesIn(file, source).flatMap(([line, text]) => {
        const sentence = plainerWord(text)
        return sentence === undefined ? [] : [{ file, line, sentence }]
      }),
    )

/** Checks the words of identifiers, so that the code and the manual have one vocabulary. */
const plainNames: TidyRule = (tree) =>
  filesWhere(tree, (file) => /^(src|cluster|scripts|test)\/.*\.(tsx?|[cm]?js)$/.test(file))
    .filter(([file, source]) => !file.startsWith('test/fixtures/') && oldWordInName.test(source))
    .flatMap(([file, source]) =>
      ownNamesIn(file, source).flatMap(([line, name]) => {
        const sentence = plainerName(name)
        return sentence === undefined ? [] : [{ file, line, sentence }]
      }),
    )

/** Two things with one name mislead a search, and each reader of an import. */
const distinctTypes: TidyRule = (tree) => {
  const seen = new Set<string>()
  return linesMatching(
    tree,
    (file) => /^src\/.*\.tsx?$/.test(file) && !isGenerated(file),
    (line) => {
      const name = /^export (?:abstract )?(?:class|interface|type) (\w+)/.exec(line)?.[1]
      if (name === undefined) return undefined
      if (seen.has(name))
        return `src/ exports another ${name}. Add the subject to one of the names.`
      seen.add(name)
      return undefined
    },
  )
}

/** Every page and heading that a message, an alert or a comment names must exist. */
const printedPages: TidyRule = (tree) =>
  linesMatching(
    tree,
    (file) => /^(src|cluster|proto|scripts)\/|^docker-compose\.yml$/.test(file),
    (line) => {
      for (const [address, page = '', anchor] of line.matchAll(
        /\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g,
      )) {
        const text = tree.get(page)
        if (text === undefined || (anchor !== undefined && !anchorsOf(text).has(anchor))) {
          return `${address} leads nowhere.`
        }
      }
      return undefined
    },
  )

/** The index links to every page of the manual, and the menu of the site is made from it. */
const indexedPages: TidyRule = (tree) =>
  filesWhere(tree, (file) => /^docs\/(?!decisions\/)[a-z/-]+\.md$/.test(file))
    .filter(
      ([file]) =>
        tree.get('docs/README.md')?.includes(`(${path.posix.relative('docs', file)})`) !== true,
    )
    .map(([file]) => ({ file, line: 1, sentence: 'Add a link to this page to docs/README.md.' }))

/** These name the files of releases, of builds, or made-up ones. */
const namesOtherTrees =
  /^(CHANGELOG\.md|scripts\/build\/bundle-program\.js|test\/(fixtures\/|system\/compatibility\/|system\/cluster\/setup\.))/

/** A path into a folder of src/ or test/. One that goes on as a pattern or with a placeholder such as NAME is none. */
const namedPath =
  /(?:(?<![\w/.*}^-])|(?<=dist\/))(?:src|test)\/[a-z-]+\/(?:[a-z\d./-]*[a-z\d])?(?![\w./-]*[*$<|A-Z])/g

/** A test, a script, a page or a comment that names a file or a folder of src/ or test/ names one that exists. */
const namedPaths: TidyRule = (tree) => {
  const known = new Set([...tree.keys()].flatMap((file) => [file, ...foldersOf(file)]))
  const exists = (name: string): boolean =>
    isGenerated(`${name}/`) ||
    name.endsWith('/verify.mjs') ||
    [name, name.replace(/\.js$/, '.ts'), name.replace(/\.js$/, '.tsx')].some((one) =>
      known.has(one),
    )
  return linesMatching(
    tree,
    (file) => (isPage(file) || /\.(tsx?|c?js)$/.test(file)) && !namesOtherTrees.test(file),
    (line) => {
      const missing = [...line.matchAll(namedPath)]
        .map(([name]) => name.replace(/\/$/, ''))
        .find((name) => !exists(name))
      return missing === undefined ? undefined : `There is no ${missing}. Name its new place.`
    },
  )
}

/** The paths that these rules name. A test checks that they exist. */
export const pathsOfRules: readonly string[] = [...recorded, ...contracts.flat()]

export const tidyRules: Readonly<Record<string, TidyRule>> = {
  vagueName,
  openEnds,
  deadCode,
  sleepingTest,
  noMachinePath,
  lockFile,
  links,
  shownCommands,
  documentedCommands,
  contractSuites,
  testsMirrorSource,
  decisions,
  citedDecisions,
  citedPages,
  printedPages,
  namedPaths,
  plainWords,
  plainComments,
  plainNames,
  distinctTypes,
  indexedPages,
}
