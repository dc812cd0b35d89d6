/*
 * Runs its arguments, and starts them again whenever they end. It ends only after a signal that asks it to stop, which
 * it passes on. A sidecar needs that: while Kubernetes restarts one container, the whole pod gets no requests.
 */
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct timespec between_starts = {.tv_sec = 5};

static void start(char **words, const sigset_t *mask) {
  sigprocmask(SIG_SETMASK, mask, NULL);
  execv(words[0], words);
  perror(words[0]);
  _exit(70);
}

int main(int count, char **given) {
  if (count < 2) {
    fputs("Usage: keep-running /PATH/OF/PROGRAM [ARGUMENT ...]\n", stderr);
    return 2;
  }
  sigset_t stops, awaited, original;
  sigemptyset(&stops);
  sigaddset(&stops, SIGTERM);
  sigaddset(&stops, SIGINT);
  sigaddset(&stops, SIGQUIT);
  awaited = stops;
  /* Countersign's daemons survive these signals of log rotation, so this program must too. */
  sigaddset(&awaited, SIGHUP);
  sigaddset(&awaited, SIGUSR1);
  sigaddset(&awaited, SIGUSR2);
  sigaddset(&awaited, SIGALRM);
  sigaddset(&awaited, SIGCHLD);
  sigprocmask(SIG_BLOCK, &awaited, &original);

  for (;;) {
    int is_stopping = 0, status = 0;
    pid_t child = fork();
    if (child == 0) start(given + 1, &original);
    if (child < 0) perror("fork");
    while (child > 0) {
      int arrived = sigwaitinfo(&awaited, NULL);
      if (arrived > 0 && arrived != SIGCHLD) {
        is_stopping |= sigismember(&stops, arrived);
        kill(child, arrived);
      }
      /* As process 1, this also collects orphans. */
      for (int how, ended; (ended = waitpid(-1, &how, WNOHANG)) > 0;) {
        if (ended != child) continue;
        child = 0;
        status = how;
      }
    }
    int code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
    if (is_stopping) return code;
    fprintf(stderr, "%s has ended with %d. It starts again in %d s.\n", given[1], code, (int)between_starts.tv_sec);
    if (sigtimedwait(&stops, NULL, &between_starts) > 0) return 0;
  }
}
