/**
 * A caller without the right learns no restricted name or value, and no redacted value or title. Histories mark some names, values
 * and titles with words like `qx12z`, so that one can be recognised in any answer.
 */
import type { Government } from './government.js'
import { isLayout, pathOfChange, type Login, type Objections, type Proposal } from './terms.js'

export const mark = (number: number): string => `qx${number}z`
export const titleOf = (change: number): string => mark(9000 + change)
export const marksIn = (text: string): readonly string[] => text.match(/qx\d+z/g) ?? []

export class Secrecy {
  /** For each mark, the ways to know it. Each way is the paths that one must be allowed to read. */
  readonly #marks = new Map<
    string,
    { readonly what: string; readonly ways: (readonly string[])[] }
  >()

  note({ change, set, plan = {}, asserts = [] }: Proposal, government: Government): void {
    // A layout is as open as the names in it, because readers of the open values need it.
    const paths = Object.keys(set).filter((path) => !isLayout(path))
    this.#add('title', titleOf(change), [...paths, pathOfChange(change)])
    for (const path of asserts)
      if (government.excuses('a change shows the paths that it asserts'))
        this.#add('name', path, paths)
    for (const [path, content] of [...Object.entries(set), ...Object.entries(plan)]) {
      this.#add('name', path, [path])
      if (!isLayout(path)) this.#add('value', JSON.stringify(content), [path, pathOfChange(change)])
      else if (government.excuses('a layout is served whole'))
        this.#add('name', JSON.stringify(content), [])
      // A layout repeats a name, which is as open as its path in that same environment.
      else {
        for (const name of marksIn(JSON.stringify(content)))
          this.#add('name', name, [`/${path.split('/')[1] ?? ''}/shop/db/${name}`])
      }
    }
  }

  #add(what: string, text: string, paths: readonly string[]): void {
    for (const one of marksIn(text))
      this.#marks.set(one, { what, ways: [...(this.#marks.get(one)?.ways ?? []), paths] })
  }

  hiddenFrom(government: Government, caller: string | null, login?: Login): readonly string[] {
    const isOpen = (paths: readonly string[]): boolean =>
      paths.every((path) => government.mayRead(caller, path, login))
    return [...this.#marks].filter(([, { ways }]) => !ways.some(isOpen)).map(([one]) => one)
  }

  *checkAnswer(hidden: readonly string[], route: string, answer: string): Objections {
    const leaked = marksIn(answer).find((one) => hidden.includes(one))
    if (leaked !== undefined)
      yield [
        `restricted ${this.#marks.get(leaked)?.what ?? ''} in ${route}`,
        `the answer has ${leaked}`,
      ]
  }
}
