// A service without cgo, of which one replica also sends mails: CGO_ENABLED=0 go build
//
// It starts the command leasehold, which must be on PATH. While this replica leads, leasehold runs the program a second time for the work. It ends
// that process before another replica can lead, even if the work hangs or leasehold itself is killed. After SIGTERM the work has 25 s to end, see
// --drain-timeout. Settings come from variables such as LEASEHOLD_NAMESPACE.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"
	"time"
)

func sendMails(ctx context.Context, token string) {
	for ctx.Err() == nil {
		fmt.Println("mails with token", token)
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if token := os.Getenv("LEASEHOLD_FENCING_TOKEN"); token != "" { // this is the process that leasehold has started
		sendMails(ctx, token)
		return
	}
	// What every replica does, such as an HTTP server, runs here.
	leader := exec.CommandContext(ctx, "leasehold", "run", "go-mails", "--", os.Args[0])
	leader.Cancel = func() error { return leader.Process.Signal(syscall.SIGTERM) } // the default would be SIGKILL
	leader.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	runtime.LockOSThread() // leasehold gets the signal when this thread ends
	leader.Stdout, leader.Stderr = os.Stdout, os.Stderr
	if err := leader.Run(); err != nil && ctx.Err() == nil {
		log.Fatal("leasehold: ", err)
	}
}
