/** Reads the commands that a page of the manual shows, with the lines that they print. */

interface Step {
  readonly command: string
  readonly shown: readonly string[]
}

export function stepsOf(page: string): Step[] {
  return [...page.matchAll(/```console\n([^]*?)```/g)]
    .flatMap(([, block = '']) => block.split(/^\$ /m).slice(1))
    .map((step) => step.trimEnd().split('\n'))
    .map(([command = '', ...shown]) => ({ command, shown }))
    .filter(({ command }) => !command.startsWith('alias '))
}

export const wordsOf = (command: string): string[] =>
  [...command.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word)

/** The widths of columns differ from run to run, and `...` stands for any text. */
export function patternOf(line: string): RegExp {
  const source = line
    .replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
    .replaceAll('\\.\\.\\.', '.*')

    .replace(/ +/g, ' +')
  return new RegExp(`^${source}$`, 'm')
}
