/*
 * Runs its arguments, and starts them again whenever they end. It ends only after a signal that asks it to stop, which
 * it passes on. A sidecar needs that: while Kubernetes restarts one container, the whole pod gets no requests.
 */
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

static const int seconds_between_starts = 5;

static void start(char **words, const sigset_t *mask) {
  sigprocmask(SIG_SETMASK, mask, NULL);
  execv(words[0], words);
  perror(words[0]);
  _exit(70);
}

/*
 * Returns the signal with which to stop the program, or 0. The sidecar runs in the service's image, so Kubernetes stops
 * it with that image's signal, such as SIGUSR1 for HAProxy. That comes from outside the pod, so it has no sender's id.
 * Log rotation within the pod has one, and the SIGWINCH of a resized terminal comes from the kernel.
 */
static int stop_signal_for(const siginfo_t *arrived) {
  int number = arrived->si_signo;
  if (number == SIGTERM || number == SIGINT || number == SIGQUIT) return number;
  return arrived->si_code == SI_USER && arrived->si_pid == 0 ? SIGTERM : 0;
}

int main(int count, char **given) {
  if (count < 2) {
    fputs("Usage: keep-running /PATH/OF/PROGRAM [ARGUMENT ...]\n", stderr);
    return 2;
  }
  /* An image can name any signal as its STOPSIGNAL. Only those that suspend and resume keep their usual effect. */
  sigset_t awaited, original;
  siginfo_t arrived;
  sigfillset(&awaited);
  sigdelset(&awaited, SIGTSTP);
  sigdelset(&awaited, SIGTTIN);
  sigdelset(&awaited, SIGTTOU);
  sigdelset(&awaited, SIGCONT);
  sigprocmask(SIG_BLOCK, &awaited, &original);

  for (;;) {
    int is_stopping = 0, status = 0;
    pid_t child = fork();
    if (child == 0) start(given + 1, &original);
    if (child < 0) perror("fork");
    while (child > 0) {
      if (sigwaitinfo(&awaited, &arrived) > 0 && arrived.si_signo != SIGCHLD) {
        int stop = stop_signal_for(&arrived);
        is_stopping |= stop != 0;
        kill(child, stop != 0 ? stop : arrived.si_signo);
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
    fprintf(stderr, "%s has ended with %d. It starts again in %d s.\n", given[1], code, seconds_between_starts);
    /* Other signals neither shorten nor prolong the pause. */
    alarm(seconds_between_starts);
    for (int number = 0; number != SIGALRM || arrived.si_code != SI_KERNEL;) {
      number = sigwaitinfo(&awaited, &arrived);
      if (number > 0 && stop_signal_for(&arrived) != 0) return 0;
    }
  }
}
