// Tests what the conformance suite leaves out: slow readers, lost events, the state, and the
// reports of unsent messages.

package frontdesk_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"frontdesk.example/frontdesk"
	pb "frontdesk.example/frontdesk/frontdeskv1"
)

func TestConstructorsRejectBadInput(t *testing.T) {
	for _, wrong := range []string{"", "chat.example:443", "ws://chat.example", "http://chat.example:99999", "https://shop.example/chat", "https://a:secret@chat.example"} {
		err := errorOf(frontdesk.NewVisitor(wrong, "pk_test"))
		wantError(t, err, frontdesk.ErrInvalidAddress)
		wantEqual(t, strings.Contains(err.Error(), "secret"), false)
	}

	wantError(t, errorOf(frontdesk.NewVisitor(gatewayAddress, "fdk_test")), frontdesk.ErrBadCredentials)
	wantError(t, errorOf(frontdesk.NewRelay(gatewayAddress, "fdk_test\n")), frontdesk.ErrBadCredentials)
	wantError(t, errorOf(frontdesk.NewBot(gatewayAddress, "fdo_test")), frontdesk.ErrBadCredentials)
	closing(t, must(frontdesk.NewAPI(gatewayAddress, "fdo_test@tea")))
	wantError(t, errorOf(frontdesk.NewAgent(gatewayAddress, frontdesk.Login{})), frontdesk.ErrBadCredentials)

	inFile := frontdesk.WithStorage(frontdesk.FolderStorage("go.mod"))
	wantError(t, errorOf(frontdesk.NewVisitor(gatewayAddress, "pk_test", inFile)), frontdesk.ErrStorage)
	wantError(t, errorOf(frontdesk.NewRelay(gatewayAddress, "fdk_test", inFile)), frontdesk.ErrInvalidArgument)
}

func TestSlowReaderFetchesWhatHadNoRoom(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		chat := g.newVisitor().Follow(chatID)
		p := g.accept()
		p.acceptSubscription(0, 0)
		text := strings.Repeat("x", 32<<10)
		for seq := range uint32(20) {
			p.send(newMessagePush(seq+1, text))
		}
		p.wantSilence(10 * time.Second)

		// 16 of these events fill the 512 KiB.
		for seq := range uint32(20) {
			if seq == 16 {
				p.acceptSubscription(16, 20)
			}
			if seq >= 16 {
				p.send(newMessagePush(seq+1, text))
			}
			wantEqual(t, must(first(chat.Events(t.Context()))).Seq, seq+1)
		}
	})
}

func TestAnnouncedEventIsFetchedAfterThreeSeconds(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		g.newVisitor().FollowAfter(chatID, frontdesk.Cursor{Seq: 4})
		p := g.accept()
		p.acceptSubscription(4, 5)

		p.wantSilence(2 * time.Second)
		p.acceptSubscription(4, 5)
	})
}

// loseSecondEvent lets the client read two events. The server then replaces the second by "new".
func loseSecondEvent(g *gateway, read func()) {
	p := g.accept()
	p.acceptSubscription(0, 2)
	kept := newMessagePush(1, "kept")
	p.send(kept, newMessagePush(2, "lost"))
	read()
	read()

	time.Sleep(time.Second)
	p.reject(0, pb.ErrorCode_ERROR_CODE_INVALID_ARGUMENT)
	p.acceptSubscription(0, 2)
	p.send(kept, newMessagePush(2, "new"))
}

func TestEventsBeginAgainAfterTheServerHasLostSome(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		events := g.newVisitor().Follow(chatID).Events(t.Context())

		loseSecondEvent(g, func() { must(first(events)) })

		wantError(t, errorOf(first(events)), frontdesk.ErrEventsLost)
		wantEqual(t, must(first(events)).GetMessage().Text, "kept")
		wantEqual(t, must(first(events)).GetMessage().Text, "new")
	})
}

func TestMessagesGoOnAfterTheServerHasLostSome(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		messages := g.newVisitor().Follow(chatID).Messages(t.Context())

		loseSecondEvent(g, func() { must(first(messages)) })

		wantEqual(t, must(first(messages)).Text, "new")
	})
}

func TestOlderStateDoesNotReplaceNewerOne(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		chat := g.newVisitor().Follow(chatID)
		p := g.accept()
		p.acceptSubscription(0, 0)

		for _, seq := range []uint32{2, 1} {
			push := newMessagePush(seq, "")
			push.GetEvent().State = &pb.ConversationState{HeadSeq: seq, Queue: strconv.Itoa(int(seq))}
			p.send(push)
		}
		synctest.Wait()

		wantEqual(t, chat.State().Queue, "2")
	})
}

func TestSendThatTimesOutIsStillSentAndItsRejectionReported(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		reports := make(chan *frontdesk.UnsentError, 1)
		chat := g.newVisitor(frontdesk.WithUnsentHandler(func(unsent *frontdesk.UnsentError) { reports <- unsent })).Follow(chatID)
		chat.Unfollow()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		wantError(t, errorOf(chat.Send(ctx, "late \xff")), frontdesk.ErrStillQueued, context.DeadlineExceeded)

		p := g.accept()
		p.reject(p.next().Id, pb.ErrorCode_ERROR_CODE_FAILED_PRECONDITION)
		unsent := receive(t, reports)
		wantError(t, unsent, frontdesk.ErrFailedPrecondition)
		wantEqual(t, unsent.Text, "late \uFFFD")
	})
}

func TestCloseReportsWhatIsLeftAndTheNextRunSendsIt(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		folder := frontdesk.FolderStorage(t.TempDir())
		earlier := g.newVisitor(frontdesk.WithStorage(folder))
		for _, text := range []string{"one", "two"} {
			must(earlier.Follow(chatID).Enqueue(frontdesk.Message{Text: text}))
		}
		g.accept()
		wantError(t, errorOf(frontdesk.NewVisitor(gatewayAddress, "pk_test", frontdesk.WithStorage(folder))), frontdesk.ErrStorage)

		var unsent *frontdesk.UnsentError
		wantEqual(t, errors.As(earlier.Close(), &unsent), true)
		wantEqual(t, unsent.Text == "one" && unsent.InStorage, true)
		wantError(t, errorOf(earlier.Follow(chatID).Send(t.Context(), "three")), frontdesk.ErrClosed)

		check(folder.Save("outbox-000000000009", []byte("damaged")))
		reports := make(chan *frontdesk.UnsentError, 3)
		later := g.newVisitor(frontdesk.WithStorage(folder), frontdesk.WithUnsentHandler(func(unsent *frontdesk.UnsentError) { reports <- unsent }))
		p := g.accept()
		one := p.next()
		two := p.next()
		wantEqual(t, one.GetSend().ClientMsgId, unsent.ID)
		wantEqual(t, two.GetSend().PreviousClientMsgId, unsent.ID)
		p.confirm(one)
		p.confirm(two)

		check(later.Close())
		wantError(t, receive(t, reports), frontdesk.ErrStorage)
		wantEqual(t, len(must(folder.Open())), 1)
		check(folder.Close())
	})
}

func TestSignedInCustomerGetsANewJWTAtHalfTime(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		g.tokenLifetime = 40 * time.Second
		began := time.Now()
		g.newVisitor(frontdesk.WithIdentity(func(context.Context) (string, error) {
			return " after " + time.Since(began).String(), nil
		}))

		p := g.accept()

		wantEqual(t, p.hello.Token, "token after 0s")
		wantEqual(t, p.next().GetRefreshToken().GetToken(), "token after 20s")
	})
}

func TestStalledUploadIsRepeatedButNotForEver(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		g.pingInterval = time.Hour
		chat := g.newVisitor().Follow(chatID)
		g.accept().acceptSubscription(0, 0)
		upload := func(stalls int32) error {
			g.uploadStalls.Store(stalls)
			return errorOf(chat.Upload(t.Context(), "a.txt", strings.NewReader("text")))
		}

		check(upload(2))
		wantError(t, upload(10), frontdesk.ErrUnavailable)
	})
}

func TestOutboxIsBounded(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		chat := g.newVisitor().Follow(chatID)
		for range 1000 {
			must(chat.Enqueue(frontdesk.Message{Text: "hello"}))
		}

		wantError(t, errorOf(chat.Enqueue(frontdesk.Message{Text: "hello"})), frontdesk.ErrOutboxFull)
	})
}

func TestPushesYieldHintsUntilTheClientIsClosed(t *testing.T) {
	withGateway(t, func(t *testing.T, g *gateway) {
		visitor := g.newVisitor()
		p := g.accept()
		go func() {
			time.Sleep(time.Second)
			p.send(newMessagePush(1, ""), &pb.ServerFrame{Frame: &pb.ServerFrame_Typing{Typing: &pb.TypingPush{Typing: true}}})
		}()

		wantEqual(t, must(first(visitor.Pushes(t.Context()))).GetTyping().GetTyping(), true)
		check(visitor.Close())
		wantError(t, errorOf(first(visitor.Pushes(t.Context()))), frontdesk.ErrClosed)
	})
}

func TestVerifyWebhook(t *testing.T) {
	secret := "whsec_" + base64.StdEncoding.EncodeToString([]byte("key"))
	body := `{"type":"message","later":1}`
	sign := func(age time.Duration) http.Header {
		timestamp := strconv.FormatInt(time.Now().Add(-age).Unix(), 10)
		mac := hmac.New(sha256.New, []byte("key"))
		mac.Write([]byte("id." + timestamp + "." + body))
		signatures := "v1,b2xk v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
		return http.Header{"Webhook-Id": {"id"}, "Webhook-Timestamp": {timestamp}, "Webhook-Signature": {signatures}}
	}

	wantEqual(t, must(frontdesk.VerifyWebhook(secret, sign(time.Minute), []byte(body))).Type, "message")
	wantError(t, errorOf(frontdesk.VerifyWebhook(secret, sign(0), []byte(body+" "))), frontdesk.ErrInvalidWebhook)
	wantError(t, errorOf(frontdesk.VerifyWebhook(secret, sign(6*time.Minute), []byte(body))), frontdesk.ErrInvalidWebhook)
	wantError(t, errorOf(frontdesk.VerifyWebhook("whsec_", sign(0), []byte(body))), frontdesk.ErrBadCredentials)
}

func TestEveryPublicItemHasAComment(t *testing.T) {
	for _, path := range must(filepath.Glob("*.go")) {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file := must(parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments))
		ast.FileExports(file)

		var groupComment *ast.CommentGroup
		want := func(name *ast.Ident, comment *ast.CommentGroup) {
			if !strings.HasPrefix(comment.Text(), name.Name+" ") {
				t.Errorf("%s: %s needs a comment that begins with its name", path, name)
			}
		}
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				if node.Recv == nil || ast.IsExported(strings.TrimLeft(types.ExprString(node.Recv.List[0].Type), "*")) {
					want(node.Name, node.Doc)
				}
			case *ast.GenDecl:
				groupComment = node.Doc
			case *ast.TypeSpec:
				want(node.Name, groupComment)
			case *ast.ValueSpec:
				want(node.Names[0], node.Doc)
			case *ast.Field:
				if len(node.Names) > 0 {
					want(node.Names[0], node.Doc)
				}
			}
			_, isFunction := node.(*ast.FuncDecl)
			_, isField := node.(*ast.Field)
			return !isFunction && !isField
		})
	}
}
