/**
 * The types of the package, below dist/types/: what the compiler says of the entries that package.json names, and
 * nothing else. The index of a folder names more than an entry asks for, down to generated code of other packages.
 * So each index is cut down to the names that somebody wants of it, and only the files behind them are kept.
 * Run after the build by `npm pack` and prepare.js.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

const root = path.resolve(import.meta.dirname, '..', '..')
const all = path.join(root, 'dist', 'types.all')
const kept = path.join(root, 'dist', 'types')

/** As the compiler writes them: one statement a line. */
const statements = /^(import|export)(?: type)? (\*|\* as \w+|\{[^}]*\}) from '(\.[^']+)';$/gm
/** What the compiler writes where a type was inferred. */
const inferred = /\bimport\("(\.[^"]+)"\)\.(\w+)/g
const declared =
  /^export (?:declare )?(?:abstract )?(?:const|let|function|class|interface|type) (\w+)/gm

class Declarations {
  #files = new Map()
  /** By file: the names that are wanted of an index; null: the whole file. */
  #wanted = new Map()

  want(file, names = this.#exportsOf(file)) {
    const { links, isIndex } = this.#read(file)
    if (!isIndex) {
      if (this.#wanted.has(file)) return
      this.#wanted.set(file, null)
      for (const { to, names } of links)
        this.want(
          to,
          names?.map(({ from }) => from),
        )
      return
    }
    const wanted = this.#wanted.get(file) ?? new Set()
    this.#wanted.set(file, wanted)
    const added = names.filter((name) => !wanted.has(name))
    if (added.length === 0) return
    for (const name of added) wanted.add(name)
    for (const { to, names: its } of links) {
      const through = its ?? this.#exportsOf(to).map((name) => ({ from: name, as: name }))
      const asked = through.filter(({ as }) => added.includes(as)).map(({ from }) => from)
      if (asked.length > 0) this.want(to, asked)
    }
  }

  /** Every file that is wanted, with its content. */
  *cutDown() {
    for (const [file, wanted] of this.#wanted) {
      const { text } = this.#read(file)
      yield [file, wanted === null ? text : this.#textOfIndex(file, wanted)]
    }
  }

  #read(file) {
    const known = this.#files.get(file)
    if (known !== undefined) return known
    const text = readFileSync(file, 'utf8')
    const placeOf = (to) => path.resolve(path.dirname(file), to.replace(/\.js$/, '.d.ts'))
    const links = [
      ...[...text.matchAll(statements)].map(([, , what, to]) => ({
        to: placeOf(to),
        names: what.startsWith('*') ? undefined : namesIn(what),
      })),
      ...[...text.matchAll(inferred)].map(([, to, name]) => ({
        to: placeOf(to),
        names: [{ from: name, as: name }],
      })),
    ]
    const rest = text
      .replace(statements, '')
      .replace(/\/\*.*?\*\//gs, '')
      .replace(/\/\/.*/g, '')
    const read = { text, links, isIndex: rest.trim() === '' && !/^import/m.test(text) }
    this.#files.set(file, read)
    return read
  }

  /** The statements of an index, each with the names of it that are wanted. */
  #textOfIndex(file, wanted) {
    const { text, links } = this.#read(file)
    const left = [...text.matchAll(statements)].flatMap(([statement, , what], place) => {
      if (what.startsWith('*')) return this.#wanted.has(links[place].to) ? [statement] : []
      const names = what.slice(1, -1).split(',')
      const its = names.filter((name) => namesIn(`{${name}}`).some(({ as }) => wanted.has(as)))
      return its.length === 0 ? [] : [statement.replace(what, `{${its.join(',')} }`)]
    })
    return `${left.join('\n')}\n`
  }

  #exportsOf(file) {
    const { text, links, isIndex } = this.#read(file)
    const own = [...text.matchAll(declared)].map(([, name]) => name)
    if (!isIndex) return own
    return links.flatMap(({ to, names }) => names?.map(({ as }) => as) ?? this.#exportsOf(to))
  }
}

function namesIn(braces) {
  return braces
    .slice(1, -1)
    .split(',')
    .map((name) => name.trim().replace(/^type /, ''))
    .filter((name) => name !== '')
    .map((name) => name.split(' as '))
    .map(([from, as = from]) => ({ from, as }))
}

/** The compiled types of the package's entries, `./dist/types/...` in package.json. */
function entriesOf({ exports }) {
  return Object.values(exports).flatMap(({ types }) => (types === undefined ? [] : [types]))
}

function compile(entries) {
  const config = path.join(all, 'tsconfig.json')
  const compilerOptions = {
    ...{ noEmit: false, declaration: true, emitDeclarationOnly: true },
    ...{ rootDir: root, outDir: all, types: ['node'], noCheck: true },
  }
  const sources = entries.map((entry) =>
    path.join(root, path.relative('dist/types', entry).replace(/\.d\.ts$/, '.ts')),
  )
  const files = [...sources, path.join(root, 'src', 'signing', 'sodium-native.d.ts')]
  const extended = path.join(root, 'tsconfig.json')
  writeFileSync(config, JSON.stringify({ extends: extended, compilerOptions, files, include: [] }))
  const compiler = path.join(root, 'node_modules', 'typescript', 'bin', 'tsc')
  const { status } = spawnSync(process.execPath, [compiler, '-p', config], {
    stdio: ['ignore', 2, 2],
  })
  if (status !== 0) throw new Error('The types could not be made; it says above why.')
}

function makeTypes(entries) {
  rmSync(all, { recursive: true, force: true })
  mkdirSync(all, { recursive: true })
  try {
    compile(entries)
    const declarations = new Declarations()
    for (const entry of entries) {
      declarations.want(path.join(all, path.relative('dist/types', entry)))
    }
    for (const [file, text] of declarations.cutDown()) {
      const place = path.join(kept, path.relative(all, file))
      mkdirSync(path.dirname(place), { recursive: true })
      writeFileSync(place, text)
    }
  } finally {
    rmSync(all, { recursive: true, force: true })
  }
}

const entries = entriesOf(JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')))
// A build makes dist/ anew: types that stand there belong to it. The stamp is written last.
const stamp = path.join(kept, '.complete')
if (!existsSync(stamp)) {
  makeTypes(entries)
  writeFileSync(stamp, '')
}
