/**
 * Translates a Dockerfile into a shell script that needs no container engine. Each stage is an
 * in-memory overlay on the host file system. Run the script as root in a mount namespace; see
 * unshare(1).
 */
import { type Copy, DockerfileParser, type Env, type From, type Instruction } from 'dockerfile-ast'

export interface Image {
  /**
   * A shell script that builds the image. It reads the build context from `$context` and the ignore
   * patterns from the file `$ignored`, and writes to `$scratch`.
   */
  readonly script: string
  /** Command prefix for running inside the image with its user and environment. */
  readonly run: string
  readonly entryPoint: readonly string[]
  readonly command: readonly string[]
  readonly healthCheck: readonly string[]
  readonly stopSignal: NodeJS.Signals
}

/** Base image users that may not exist on the host. */
const USERS = ['node']

export function imageOf(dockerfile: string): Image {
  const script = ['set -eu', 'mount -t tmpfs tmpfs "$scratch"']
  const stages: string[] = []
  const image = {
    root: '',
    user: 'root',
    folder: '/',
    variables: [] as readonly string[],
    entryPoint: [] as readonly string[],
    command: [] as readonly string[],
    healthCheck: [] as readonly string[],
    stopSignal: 'SIGTERM' as NodeJS.Signals,
  }
  const runIn = (): string =>
    ['chroot', `--userspec=${image.user}:`, image.root, 'env', `--chdir=${image.folder}`]
      .concat(image.variables)
      .join(' ')

  const steps: Readonly<Record<string, (instruction: Instruction, text: string) => void>> = {
    FROM(instruction) {
      const name = (instruction as From).getBuildStage() ?? String(stages.length)
      stages.push(name)
      Object.assign(image, {
        root: `"$scratch"/${name}/root`,
        user: 'root',
        folder: '/',
        variables: [],
      })
      script.push(beginStage(name))
    },
    WORKDIR(_, text) {
      image.folder = text
      script.push(`mkdir -p ${image.root}${text}`)
    },
    COPY(instruction, text) {
      const stage = (instruction as Copy).getFromFlag()?.getValue()
      const [from = '', to = ''] = text.split(' ')
      const target = `${image.root}${to.startsWith('/') ? to : `${image.folder}/${to}`}`
      const ignored = stage === undefined ? '--exclude-from="$ignored"' : ''
      const source = stage === undefined ? `"$context"/${from}` : `"$scratch"/${stage}/root${from}`
      script.push(`mkdir -p ${target}`, `tar -C ${source} ${ignored} -c . | tar -C ${target} -x`)
    },
    RUN: (_, text) => script.push(`${runIn()} sh -c ${quoted(text)}`),
    ENV(instruction) {
      const given = (instruction as Env).getProperties()
      const added = given.map((each) => quoted(`${each.getName()}=${each.getValue()}`))
      image.variables = [...image.variables, ...added]
    },
    // On the host, the ID of the base image's `node` user may belong to another user.
    USER: (_, text) => (image.user = text === '1000:1000' ? 'node' : text),
    STOPSIGNAL: (_, text) => (image.stopSignal = text as NodeJS.Signals),
    ENTRYPOINT: (_, text) => (image.entryPoint = JSON.parse(text) as string[]),
    CMD: (_, text) => (image.command = JSON.parse(text) as string[]),
    HEALTHCHECK: (_, text) =>
      (image.healthCheck = JSON.parse(text.replace(/^CMD /, '')) as string[]),
    // No-ops: volumes and published ports require a container engine.
    VOLUME() {},
    EXPOSE() {},
  }
  for (const instruction of DockerfileParser.parse(dockerfile).getInstructions()) {
    const step = steps[instruction.getKeyword()]
    if (step === undefined) throw new Error(`no step for ${instruction.getKeyword()}`)
    step(instruction, instruction.getArgumentsContent() ?? '')
  }
  return { ...image, script: script.join('\n'), run: runIn() }
}

function beginStage(name: string): string {
  const users = USERS.map(
    (user) =>
      `chroot "$scratch"/${name}/root sh -c 'id ${user} >/dev/null 2>&1 || useradd --create-home ${user}'`,
  )
  return `
    mkdir -p "$scratch"/${name}/root "$scratch"/${name}/written "$scratch"/${name}/work
    mount -t overlay overlay "$scratch"/${name}/root \\
      -o "lowerdir=/,upperdir=$scratch/${name}/written,workdir=$scratch/${name}/work"
    for each in dev proc sys; do mount --rbind /$each "$scratch"/${name}/root/$each; done
    ${users.join('\n')}`
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`
}
