/**
 * `npm run docs`: builds the manual and the package's API reference as one site, in site/. It uses typedoc, which links
 * and searches both together. Front matter is added to temporary copies of the pages, because in the pages themselves
 * it would show as a table above each title.
 */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { Application, KindRouter } from 'typedoc'
import { libraries } from '../build/libraries.js'

const root = path.resolve(import.meta.dirname, '..', '..')
const copies = mkdtempSync(path.join(os.tmpdir(), 'countersign-pages-'))
const site = path.join(root, 'site')

/** The chapters and their pages in menu order, as the index has them. */
const chapters = Object.fromEntries(
  readFileSync(path.join(root, 'docs', 'README.md'), 'utf8')
    .split(/^## /m)
    .slice(1)
    .map((part) => [
      part.split('\n', 1)[0],
      [...part.matchAll(/\]\(([\w/-]+)\.md\)/g)].map(([, name]) => name),
    ]),
)
const decisions = 'Decisions'
const api = 'API of the package'

function chapterOf(name) {
  if (name.startsWith('decisions/')) return decisions
  const found = Object.entries(chapters).find(([, pages]) => pages.includes(name))
  // Only the index itself is in no chapter.
  return found?.[0] ?? Object.keys(chapters)[0]
}

/** Replaces links to anything but a page or an image, such as source files, by their text. They would be broken on the site. */
function withoutOutsideLinks(text, isPage) {
  return text.replace(
    /\[([^\]]*)\]\((?!https?:|#|(?:\.\.\/)?images\/)([^)]+)\)/g,
    (link, words, to) => (isPage(to.split('#', 1)[0]) ? link : words),
  )
}

/** Removes code marks from headings, because typedoc would leave that text out of the heading's anchor. */
function plainHeadings(text) {
  return text
    .split(/(^```[^]*?^```$)/m)
    .map((part, n) => (n % 2 === 1 ? part : part.replace(/^#+ .*`.*$/gm, plainHeading)))
    .join('')
}

const plainHeading = (line) =>
  line.replace(/`([^`]*)`/g, (_, code) => code.replace(/[<[*_]/g, '\\$&'))

function copyPage(name, { title, text, chapter }) {
  const place = path.join(copies, `${name}.md`)
  mkdirSync(path.dirname(place), { recursive: true })
  const head = { title, category: chapter, page: name }
  const lines = Object.entries(head).map(([field, value]) => `${field}: ${JSON.stringify(value)}`)
  writeFileSync(place, `---\n${lines.join('\n')}\n---\n${plainHeadings(text)}`)
  return place
}

function copyPages() {
  const docs = path.join(root, 'docs')
  const names = readdirSync(docs, { recursive: true })
    .map((name) => name.split(path.sep).join('/'))
    .filter((name) => name.endsWith('.md'))
    .map((name) => name.slice(0, -3))
  cpSync(path.join(docs, 'images'), path.join(copies, 'images'), { recursive: true })
  const order = ['README', ...Object.values(chapters).flat()]
  const rank = (name) => (order.indexOf(name) + order.length + 1) % (order.length + 1)
  names.sort((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1))
  const isPageFrom = (folder) => (to) => names.includes(path.posix.join(folder, to).slice(0, -3))
  const pages = names.map((name) => {
    const text = readFileSync(path.join(docs, `${name}.md`), 'utf8')
    const [, title] = /^# (.+)$/m.exec(text) ?? ['', name]
    return copyPage(name, {
      title,
      chapter: chapterOf(name),
      text: withoutOutsideLinks(text, isPageFrom(path.posix.dirname(name))),
    })
  })
  // The site adds its own title to the start page.
  const start = readFileSync(path.join(root, 'README.md'), 'utf8')
    .replace(/^# .+$/m, '')
    .replaceAll('](docs/', '](')
  writeFileSync(path.join(copies, 'start-page.md'), withoutOutsideLinks(start, isPageFrom('.')))
  return pages
}

/** A page keeps the name that it has in docs/. */
class PageRouter extends KindRouter {
  getIdealBaseName(reflection) {
    const { page } = reflection.isDocument() ? reflection.frontmatter : {}
    return page === undefined ? super.getIdealBaseName(reflection) : `docs/${page}`
  }
}

/** Returns the links of the site whose page, anchor or image does not exist. */
function brokenLinks() {
  const files = readdirSync(site, { recursive: true }).filter((name) => name.endsWith('.html'))
  const read = (name) => readFileSync(path.join(site, name), 'utf8')
  const pages = new Map(files.map((name) => [name, read(name)]))
  const places = new Map(
    [...pages].map(([name, text]) => [
      name,
      new Set([...text.matchAll(/\bid="([^"]+)"/g)].map(([, id]) => id)),
    ]),
  )
  const images = [...pages].flatMap(([name, text]) =>
    [...text.matchAll(/<img [^>]*?src="([^"]+)"/g)]
      .filter(([, to]) => !existsSync(path.join(site, path.dirname(name), to)))
      .map(([, to]) => `${name}: ${to}`),
  )
  const links = [...pages].flatMap(([name, text]) =>
    [...text.matchAll(/<a [^>]*?href="([^"]+)"/g)]
      .map(([, to]) => to)
      .filter((to) => !/^[a-z]+:/.test(to))
      .filter((to) => {
        const [file, id] = decodeURI(to.replaceAll('&amp;', '&')).split('#')
        const found = places.get(file === '' ? name : path.join(path.dirname(name), file))
        return found === undefined || (id !== undefined && id !== '' && !found.has(id))
      })
      .map((to) => `${name}: ${to}`),
  )
  return [...links, ...images]
}

/** `entries` maps the source file of each entry point to the name that users import. */
const { name: packageName, exports } = JSON.parse(
  readFileSync(path.join(root, 'package.json'), 'utf8'),
)
const entries = new Map(
  Object.entries(exports)
    .filter(([, { types }]) => types !== undefined)
    .map(([name, { types }]) => [
      libraries[path.basename(types, '.d.ts')],
      path.posix.join(packageName, name),
    ]),
)

rmSync(site, { recursive: true, force: true })
try {
  const app = await Application.bootstrap({
    name: 'Countersign',
    entryPoints: [...entries.keys()].map((entry) => path.join(root, entry)),
    tsconfig: path.join(root, 'tsconfig.json'),
    projectDocuments: copyPages(),
    readme: path.join(copies, 'start-page.md'),
    // `npm run check` checks the types.
    skipErrorChecking: true,
    excludeInternal: true,
    excludePrivate: true,
    disableSources: true,
    disableGit: true,
    categorizeByGroup: false,
    sortEntryPoints: false,
    defaultCategory: api,
    categoryOrder: [...Object.keys(chapters), api, decisions, '*'],
    navigation: { includeCategories: true, includeGroups: false, includeFolders: false },
    githubPages: false,
    highlightLanguages: [
      'dockerfile',
      'console',
      'ini',
      'javascript',
      'json',
      'nginx',
      'python',
      'sh',
      'typescript',
      'yaml',
    ],
    router: 'pages',
    logLevel: 'Warn',
  })
  app.renderer.defineRouter('pages', PageRouter)
  const project = await app.convert()
  if (project === undefined) throw new Error('The site could not be made; it says above why.')
  for (const module of project.children ?? []) {
    module.name = entries.get(`src/client/${module.name}/index.ts`) ?? module.name
  }
  await app.generateDocs(project, site)
  const broken = [...new Set(brokenLinks())]
  if (broken.length > 0) {
    console.error(`These links lead nowhere:\n${broken.join('\n')}`)
    process.exitCode = 1
  }
  console.log(`Open ${path.relative(process.cwd(), path.join(site, 'index.html'))}`)
} finally {
  rmSync(copies, { recursive: true, force: true })
}
