/**
 * The install commands of the manual and of the example pipelines work with npm 10, 11 and 12. The repository here has
 * our real install scripts, but a build that takes no time. git-url.test.ts runs the real build, once.
 */
import { execFile } from 'node:child_process'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import t from 'tap'
import { readRepositoryFile, repositoryFilesIn } from '../../support/repository.js'
import { npmVersions, withNpm } from './real-npm.js'

const real = (name: string): string => readRepositoryFile(`scripts/build/${name}`)

const own = JSON.parse(readRepositoryFile('package.json')) as {
  readonly scripts: Readonly<Record<'prepare' | 'postpack', string>>
  readonly dependencies: { readonly level: string }
  readonly bundleDependencies: readonly string[]
}

const root = t.testdir({
  repository: {
    '.npmrc': readRepositoryFile('.npmrc'),
    '.gitignore': 'node_modules\ndist\n',
    'package.json': JSON.stringify({
      name: 'countersign',
      version: '1.0.0',
      type: 'module',
      bin: { countersign: 'dist/main.js' },
      exports: './dist/main.js',
      files: ['dist'],
      scripts: { prepare: own.scripts.prepare, postpack: own.scripts.postpack },
      // It brings an install script, which fails if npm has lost the folder of its package.
      dependencies: { level: own.dependencies.level },
      bundleDependencies: own.bundleDependencies.filter((name) => name === 'level'),
      devDependencies: { esbuild: 'file:tool' },
    }),
    tool: { 'package.json': '{ "name": "esbuild", "version": "1.0.0" }' },
    scripts: {
      build: {
        'prepare.js': real('prepare.js'),
        'postpack.js': real('postpack.js'),
        'drop-dependencies.js': real('drop-dependencies.js'),
        'setup.js': real('setup.js'),
        'setup-lock.js': real('setup-lock.js'),
        'declarations.js': '',
        'build.js': `import fs from 'node:fs'
          export const isBuilt = (root) => fs.existsSync(root + '/dist')
          export const nameBuild = () => undefined
          export function build(root) {
            fs.accessSync(root + '/node_modules/esbuild')
            fs.mkdirSync(root + '/dist')
            fs.writeFileSync(root + '/dist/main.js', '#!/usr/bin/env node\\nconsole.log("built")')
          }`,
      },
    },
  },
})

async function shell(line: string, cwd: string, env = process.env): Promise<string> {
  return (await promisify(execFile)('sh', ['-ec', line], { cwd, env })).stdout
}

const repository = path.join(root, 'repository')
await shell(
  `npm install --ignore-scripts
  git init --quiet && git add .
  git -c user.name=test -c user.email=test@example.org commit --quiet --no-gpg-sign -m First`,
  repository,
)

/** The distinct commands in the manual that install from git, with `git+URL` as the source. */
const commands = new Set(
  repositoryFilesIn('README.md', 'docs/')
    .filter((file) => !file.endsWith('.png'))
    .flatMap((file) => [
      ...readRepositoryFile(file).matchAll(/(npm install [-\w= ]*)['"]?git\+URL/g),
    ])
    .map(([, start = '']) => `${start}git+URL`),
)
const [globally = '', ...otherGlobal] = [...commands].filter((line) => line.includes('--global'))
const [locally = '', ...otherLocal] = [...commands].filter((line) => !line.includes('--global'))
const filled = (line: string): string => line.replace('URL', pathToFileURL(repository).href)

await t.test('all pages give the same two commands', (t) => {
  t.same([otherGlobal, otherLocal], [[], []])
  t.end()
})

for (const major of npmVersions) {
  await t.test(
    `npm ${major} installs the command and the library from git, and packs one package`,
    async (t) => {
      const folder = path.join(root, `npm-${major}`)
      const prefix = path.join(folder, 'global')
      const project = path.join(folder, 'project')
      const env = { ...(await withNpm(major, path.join(folder, 'npm'))), npm_config_prefix: prefix }
      await mkdir(path.join(prefix, 'lib'), { recursive: true })
      await mkdir(project)
      t.match(await shell('npm --version', project, env), new RegExp(`^${major}\\.`))

      for (const time of ['the first time', 'as an upgrade']) {
        // The manual says so: npm 10 fails before any script of ours runs if the package is already there.
        if (major === 10) await shell('npm uninstall --global countersign', project, env)
        await shell(filled(globally), project, env)
        t.equal(await shell(path.join(prefix, 'bin/countersign'), project, env), 'built\n', time)
      }

      const load = `node --eval "import('countersign')"`
      await writeFile(path.join(project, 'package.json'), '{ "private": true }')
      await shell(filled(locally), project, env)
      t.equal(await shell(load, project, env), 'built\n')
      const [setting = ''] =
        /(?<=`)allow-git=\w+/.exec(readRepositoryFile('docs/operating/install.md')) ?? []
      await writeFile(path.join(project, '.npmrc'), `${setting}\n`)
      await rm(path.join(project, 'node_modules'), { recursive: true })
      await shell('npm ci', project, env)
      t.equal(await shell(load, project, env), 'built\n', 'from the lock file')
      t.equal(await shell('find node_modules -name level', project), '', 'nothing comes with it')
      // The manual says so, and advises the packed file.
      t.match(await shell('! npm ls --all', project, env), /UNMET DEPENDENCY level/)

      await shell('npm pack --dry-run && npm pack', repository, env)
      t.equal(await shell('git status --porcelain', repository), '?? countersign-1.0.0.tgz\n')
      await writeFile(path.join(folder, 'package.json'), '{ "private": true }')
      await shell('mv ../repository/*.tgz . && npm install --offline ./*.tgz', folder, env)
      t.equal(await shell('ls node_modules', folder), 'countersign\n')
      t.equal(await shell(load, folder, env), 'built\n', 'from the packed file')
      await t.resolves(shell('npm ls --all', folder, env), 'npm misses nothing')
    },
  )
}
